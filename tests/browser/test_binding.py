"""The console binds what it signs to the ledger: headless Chromium against a running network."""

from comity.api.tokens import parse_token
from comity.ledger.binding import genesis_sha256_of, is_bound, is_bound_elsewhere
from comity.ledger.statement import parse_statement
from tests.browser.corridor import come_in

# Through the page's own modules, which have the key and the ledger that the page uses.
_SIGN = """(async () => {
  const names = ['signing', 'gateway', 'outbox'];
  const [signing, gateway, outbox] = await Promise.all(names.map((name) => import(`./${name}.js`)));
  const key = await signing.ownKey();
  const entry = await outbox.submit(key, 'escort.incident', '%s', { code: 'accident' });
  return [Array.from(entry.raw), await signing.bearer(key, gateway.knownAudience())];
})()"""


def test_statements_and_tokens_of_the_console_are_bound(browser, corridor):
    ledger = genesis_sha256_of(corridor.running.running.network.genesis.read_bytes())
    trip = corridor.trip()
    raw, token = come_in(browser, corridor).run(_SIGN % trip.mrn)
    statement = parse_statement(bytes(raw))
    assert is_bound(statement.cti)
    assert not is_bound_elsewhere(statement.cti, trip.mrn, ledger)
    assert parse_token(token).genesis_sha256 == ledger
