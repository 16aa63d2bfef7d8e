"""A ledger without a network, as the link of a sender."""

from comity.client import Receipt, parse_statement

TRUCK, MRN = "kz/truck/t-001", "19GBCKKCQSXV2FGVA8"


class FakeSenderGateway:
    """Takes each statement once. `fault(statement)` may return an error in its place."""

    def __init__(self, fault=lambda _: None):
        self.fault, self.log, self.files = fault, {}, []

    def submit_many(self, raws, **_):
        return [self.fault(each) or self._take(each) for each in map(parse_statement, raws)]

    def _take(self, statement):
        return Receipt(statement.id_hex, "final", self.log.setdefault(statement, len(self.log)), 1, 1, False)

    def submit(self, raw, **_):
        (result,) = self.submit_many([raw])
        if isinstance(result, Exception):
            raise result
        return result

    def put_attachment(self, _, data):
        self.files.append(data)
