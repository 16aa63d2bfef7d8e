"""Contents with chosen fields sealed or open. Contracts see only commitments, so these have no real envelope."""

SECRETS = {"prices": 874_513, "parties": "Tacheng Flour Mill"}
PRICE = {"amount": SECRETS["prices"], "currency": "USD"}
PARTIES = ("consignee", "consignor")
OPEN_VALUES = {
    "value": PRICE,
    "valuation": {"customs_value": PRICE},
    "consignee": SECRETS["parties"],
    "parties": [{"role": "buyer", "name": SECRETS["parties"]}],
}


def content_with(post, sealed=(*PARTIES, "value"), opened=()):
    content = post.content(30, consignor=None, consignee=None)
    for name in opened:
        holder = content["goods"][0] if name.startswith("goods/") else content
        field = name.rpartition("/")[2]
        holder[field] = OPEN_VALUES[field]
    commitments = [{"name": name, "sha256": bytes(32)} for name in sorted(set(sealed) - set(opened))]
    return {**content, "commitments": commitments, "envelope_sha256": bytes(32)}


def sealed_export(post, sealed=(*PARTIES, "value")):
    return post.declare(30, consignor=None, consignee=None, **content_with(post, sealed))
