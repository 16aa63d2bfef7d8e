"""Which posts a record belongs to.

## One post

You can filter figures and lists by post. A movement then belongs to its exit post and its entry post. A declaration
belongs, with its whole mass, to each post that its goods pass. So the trade of the posts need not add up to the total.

Records that belong to no post are listed at every post. These are official documents, declarations whose goods are on
no truck yet or have all come back, and a gate's alerts that have neither a post nor a movement.
"""

from typing import Any

from comity._contracts.escort.account import account_of
from comity._contracts.escort.record import Movement
from comity._contracts.escort.timeline import UNDER_WAY
from comity._contracts.escort.trip_request import Trip
from comity._contracts.queries.dwell import post_code
from comity._ledger.cbor import decode

# The contracts whose records may belong to a post.
AT_POSTS = ("escort", "trip")


def posts_of(record: object) -> tuple[str, ...]:
    """Return the exit and entry post of a movement, or those that a trip request asks for. Others have none."""
    if isinstance(record, Movement):
        return post_code(record.plan.exit_post), post_code(record.plan.entry_post)
    if isinstance(record, Trip):
        terms: Any = decode(record.terms)
        places = terms.get("exit_post"), terms.get("entry_post")
        # With one of the two, it would vanish from the queue of the post opposite.
        return tuple(map(post_code, places)) if all(places) else ()
    return ()


def concerns_post(record: object, post: str) -> bool:
    """Return whether a list for one post (empty for all) shows a record. Work that has no post is every post's."""
    return not post or post in (posts_of(record) or (post,))


def carried_through(record: Movement) -> list[tuple[str, str]]:
    """Return the UCR and the post, for each declaration whose goods this movement is taking or has taken there."""
    ucrs = {entry.ucr for entry in account_of(record) if entry.crossed or entry.status == UNDER_WAY}
    return sorted({(ucr, post) for ucr in ucrs for post in posts_of(record)})
