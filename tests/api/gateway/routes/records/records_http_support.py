"""Generates valid movement reference numbers (MRNs) in sorted order."""

from comity._contracts.kernel.identifiers import parse_mrn


def mrns(number: int) -> list[str]:
    """Return `number` valid MRNs in sorted order."""
    made = []
    for serial in range(number):
        stem = f"26KZ{serial:012d}K"
        for digit in "0123456789":
            try:
                made.append(str(parse_mrn(stem + digit)))
                break
            except ValueError:
                continue
    assert len(made) == number
    return made
