"""Reads the report's pages."""

from xml.etree.ElementTree import fromstring


def body_of(path):
    text = path.read_text().replace("\u00a0", " ")
    return fromstring(text[text.index("<body") : text.index("</html>")])


def part(body, anchor):
    return body.find(f".//*[@id='{anchor}']")


def text_of(element):
    return " ".join(element.itertext())


def rows_of(element):
    return [[cell.text for cell in row] for row in element.findall("table/tbody/tr")]


def headlines(body):
    return [link.text for link in body.iterfind(".//a[@class='headline']")]


def listed(body, anchor):
    return [row[0].text for row in part(body, anchor).findall("table/tbody/tr/td[@class='listed']/..")]
