"""The requests of the console's overview, and a small ledger with history to send them to."""

from comity._contracts.queries.dwell import DAY_MS, date_text, day_of
from tests.support.harnesses.indexed_post import BAKHTY, IndexedPost

DAYS, UNDER_WAY = 14, 5


def ledger(days, trucks_a_day):
    border = IndexedPost(5)
    for _ in range(days):
        border.now_ms += DAY_MS - border.now_ms % DAY_MS
        for _ in range(trucks_a_day):
            border.trip(border.declare(), "discharged")
            border.now_ms += DAY_MS // (trucks_a_day + 1)
    for _ in range(UNDER_WAY):
        border.trip(border.declare(), "started")
    while border.lists.list_waiting() or border.index.dwell_times.summarise():
        pass
    return border


async def load_overview(ask, border, shown_days=DAYS):
    """Send the requests of the overview screen, for all posts and for one. Return the trucks of its chart."""
    today = day_of(border.now_ms)

    def days(first, last):
        return {"from": date_text(today - first), "to": date_text(today - last)}

    await ask("statistics/posts")
    for post in ("", BAKHTY):
        await ask("fleet", post=post)
        await ask("statistics/dwell", post=post, **days(shown_days - 1, 0))
        await ask("statistics/wait", post=post, **days(min(7, max(1, shown_days - 1)), 1))
        await ask("statistics/wait", post=post, **days(0, 0))
        await ask("statistics/traffic", post=post, **days(0, 0))
        traffic = await ask("statistics/traffic", post=post, **days(shown_days - 1, 0))
    return traffic["trucks"]
