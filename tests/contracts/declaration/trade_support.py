"""What a declaration adds to the figures of bilateral trade."""

from comity._contracts.queries.figures.trade import BILATERAL, trade_lines


def declared_g_by_heading(record):
    return {heading: sums.declared_g for flow, _, heading, _, _, sums in trade_lines(record) if flow == BILATERAL}
