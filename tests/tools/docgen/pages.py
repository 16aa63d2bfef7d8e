"""Generates the contract reference: `contracts.md`, `earlier-contracts.md` and `outcomes.md`.

Everything on these pages is read from the contract definitions, so a new contract appears automatically.

`python -m tests.tools.docgen.pages` prints the first page, and with the argument `outcomes` the last; `make
generate` writes both. `make docs` builds the second with the site.
"""

import sys
from collections.abc import Callable, Iterable, Iterator

from comity._contracts.catalogue import CONTRACTS, newest_versions
from comity._contracts.escort.incidents import INCIDENTS
from comity._contracts.kernel.machine import ABSENT, ROLES, Contract, Guard, Machine, Transition, refusals
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.parameters import PARAMETERS, IntegerParameter
from comity._contracts.kernel.retention_warnings import RETENTION_WARNINGS
from comity._contracts.kernel.schema import Schema
from comity._contracts.reference.advice import STATEMENT_OUTCOMES, advice_of, kinds_by_outcome
from comity._contracts.reference.json_schema import payload_schemas
from comity._nodes.config.founding_parameters import with_recommended_values, with_required_values

_INTRODUCTION = """# Contracts

Who may do what, and in which state, under the versions that a new network runs. A network that has not upgraded runs
[earlier versions](earlier-contracts.md), whose page is only in the site that `make docs` builds. `make generate` writes
this page from the contracts; do not edit it by hand.

A statement is either accepted, and becomes an entry of the ledger, or rejected, and changes nothing. A rejection names
only the first fault, as its *outcome*. Validators check in this order: the statement's kind, subject and payload; its
issuer, key and signature; the issuer's role and side; the time of signing (`iat`); the record and its state; and last
the conditions (*guards*) that the contract's table lists for this event, from left to right. If a deadline has passed
by the time of a block, it takes effect before the first statement of that block.

In the tables, the state `-` means that there is no record yet. *Who* is a role, and the authority to which the
participant must belong. Every payload has a [JSON Schema](../schemas). [Outcomes](outcomes.md) says what each outcome
means and what to do. [Writing a contract](../contribute/writing-a-contract.md) builds one step by step.
"""

_EARLIER_INTRODUCTION = """# Earlier contract versions

How each earlier version differs from [today's](contracts.md). A network runs a version until both authorities
[upgrade it](../guides/upgrade.md#contract-versions), and an audit executes every block under the version of its time.

## What each version brought

- `declaration` 2: goods on many trucks, corrections after release, wrong clicks taken back, dangerous goods, lists of
  999 items.
- `declaration` 3: national tariff codes, quantities, parties and values; attachments; the partner's import
  declarations; a repetition that changes nothing is rejected.
- `declaration` 4: decisions that name their version or amendment; documents follow a new version.
- `declaration` 7: the importing side frees trucks after an objection; a shared import's values stay sealed.
- `document` 1: certificates, approvals, inspection results and permits.
- `document` 2: a limit for each goods line; an inspection is of one load, and an adverse one is a finding.
- `document` 3: a certificate can name its truck; an overdrawn document is queued.
- `document` 4: nobody swaps a stopped document; signers share the room; expiries are spread over an hour.
- `escort` 2: what a truck reports late.
- `escort` 3: empty and manned vehicles, loads without a seal or a mass, controls, goods sent back or on, wrong clicks
  taken back.
- `escort` 4: readings and findings, amendments, joint rulings, notes.
- `escort` 5: one account of the goods, one rule for crossing, a second scale, private list rulings.
- `escort` 6: mass is conserved, and confirming changes the record.
- `escort` 7: lanes work unattended, also in an outage.
- `escort` 8: nobody's word alone makes a crossing in order.
- `escort` 10: a withdrawn signer is not one of two; a note can be retracted; release on the truck; 2,000 goods lines.
- `escort` 11: a yard is a sender of its own; signers share a record's room; a refusal stays with its goods.
- `escort` 12: objections are recorded; one lane sets no large difference or colleague's note aside; late yard reports.
- `governance` 2: parameters that the new versions of the other contracts need.
- `governance` 3: more parameters, several dates of one article of a legal basis, and extra cosigners; a registrar's key
  has one spelling, and is no log key.
- `governance` 4: a statement that is bound to another ledger is rejected in execution; the parameter `bound_roles`;
  kinds of document, requirements and tolerances.
- `governance` 5: the corridor file; an idle ledger makes the blocks that an approved proposal waits for.
- `phytosanitary` 2: a certificate for many trucks, valid for a year at most.
- `registry` 2: only both sides together can replace the registrar key that an authority's own record names
  (`registrar_key_is_governed`).
- `registry` 3: a company can change its name, or have a successor; a terminal can belong to a post; a revoked key
  cannot come back in another spelling; a key begins within a year, and ends within 20 years or never.
- `registry` 4: agencies; parties without a key; an officer can suspend a key.
- `registry` 5: a terminal is enrolled for its steps.
- `trip` 1: a carrier requests a trip.
- `trip` 2: plates with Cyrillic letters.
- `trip` 3: the tares of containers, and loading by crane.
- `equipment` 2: plates with Chinese or Cyrillic characters. A subject has each as `_` and four hexadecimal digits, so
  `CN/新G12345` is `CN/_65B0G12345`. The commands, the console and the SDKs take the plain plate.
- `equipment` 3: nobody attests or adopts a tare on the word of a withdrawn signer.
- `weather` 2: a withdrawn signer is not one of two.
"""

_ESCORT_CASES = """
These cases are easy to record wrongly. [The border rules](border-rules.md) have the others.

| what happened | what to send |
| --- | --- |
| The goods are released, and the truck drives on loaded. | `release_loaded`, in the place of `unload` |
| A broken seal or a shortage is found after the movement has closed, such as after `forward`. | `note` with the \
result `findings`. A `read` is recorded, but opens no finding and changes no verdict. |
| An alarm is real but harmless. | `answer` with the verdict `misread` and the cause, from two officers. After \
`confirmed`, the crossing is not in order. |
| A note with `findings` has gone to the wrong truck. | `retract_note`, from two officers of the side that wrote it |
"""

_OUTCOMES_INTRODUCTION = """# Outcomes

The result that a contract gives a statement, and what to do about it. The numbers never change. `make generate` writes
this page; do not edit it by hand.

A rejected statement has changed nothing: correct it, sign it again, and send it. Every gateway has the same texts,
without a token: `GET /v1/outcomes` and `GET /v1/outcomes/307`. An error response (problem document) has its outcome in
`outcome` and `outcome_code`, and its `help` is the address of that text. If a statement has several faults, the
response names the first, in the order of [the contracts](contracts.md).
"""


def _words(name: str) -> str:
    return name.replace("_", " ")


def _docstring(function: Callable[..., object]) -> str:
    """Return a function's whole docstring as one line, so that a rule's edge cases stand beside it."""
    return " ".join((function.__doc__ or "").split())


def _is_newest(contract: Contract) -> bool:
    return contract.version == newest_versions()[contract.name]


def diagram_name(contract: Contract, machine: Machine) -> str:
    """Return the file name of a state machine's diagram, without extension. Older versions include their number."""
    return f"{contract.name}{'' if _is_newest(contract) else f'-v{contract.version}'}-{machine.name}"


def anchor(outcome: Outcome) -> str:
    """Return the link anchor of an outcome in `docs/reference/outcomes.md`."""
    return f"{outcome.value}-{outcome.fact}"


def _link(outcome: Outcome) -> str:
    return f"[`{outcome.fact}`](outcomes.md#{anchor(outcome)})"


def _machine(contract: Contract, machine: Machine) -> Iterator[str]:
    yield f"![{contract.name}: {machine.name}](../diagrams/{diagram_name(contract, machine)}.svg)"
    yield ""
    yield "| state | | meaning |"
    yield "| --- | --- | --- |"
    for state, meaning in machine.states.items():
        yield f"| `{state}` | {'end' if state in machine.ends else ''} | {meaning} |"
    yield ""
    yield "| from | event | who | guards | to |"
    yield "| --- | --- | --- | --- | --- |"
    for (state, event), row in machine.transitions.items():
        who = "; ".join(f"`{each.role}` ({_words(each.side.__name__)})" for each in row.who)
        guards = ", ".join(_words(guard.__name__) for guard in row.guards)
        came_from = state if state == ABSENT else f"`{state}`"
        yield f"| {came_from} | `{event}` | {who} | {guards} | {', '.join(f'`{to}`' for to in row.to)} |"
    yield ""
    for (state, to), why in machine.by_itself.items():
        yield f"The state changes from `{state}` to `{to}` by itself when {why}."
        yield ""
    yield f"In a state for which this table does not list it, an event is rejected with {_link(machine.not_allowed)}."
    yield ""


def _events(contract: Contract) -> Iterator[str]:
    """Yield the permissions table (a row for each event, a column for each role), and the table of sides."""
    rows = {event: row for machine in contract.machines for (_, event), row in machine.transitions.items()}
    states: dict[str, list[str]] = {}
    for machine in contract.machines:
        for state, event in machine.transitions:
            states.setdefault(event, []).append(state if state == ABSENT else f"`{state}`")
    roles = [role for role in ROLES if any(each.role == role for row in rows.values() for each in row.who)]
    yield "| event | meaning | in states | " + " | ".join(f"`{role}`" for role in roles) + " |"
    yield "| --- | --- | --- |" + " --- |" * len(roles)
    special = {event: forms for event in rows if (forms := contract.schemas[event].superseded_by)}
    for event, row in rows.items():
        if event in special:
            continue
        cells = [", ".join(_words(each.side.__name__) for each in row.who if each.role == role) for role in roles]
        meaning, where = contract.schemas[event].meaning, ", ".join(states[event])
        yield f"| `{event}` | {meaning} | {where} | {' | '.join(cells)} |"
    yield ""
    if special:
        yield "These special cases are superseded, but stay accepted:"
        yield ""
        yield "| event | its general form |"
        yield "| --- | --- |"
        yield from (f"| `{event}` | {' or '.join(map(str, forms))} |" for event, forms in special.items())
        yield ""
    sides = {each.side: None for row in rows.values() for each in row.who}
    yield "| side | who is on it |"
    yield "| --- | --- |"
    for side in sides:
        yield f"| {_words(side.__name__)} | {_docstring(side)} |"
    yield ""


def _all_guards(contract: Contract) -> dict[Guard, None]:
    return {
        guard: None for machine in contract.machines for row in machine.transitions.values() for guard in row.guards
    }


def _guards(contract: Contract) -> Iterator[str]:
    guards = _all_guards(contract)
    if guards:
        yield from _guard_table(guards)


def _guard_table(guards: Iterable[Guard]) -> Iterator[str]:
    yield "| guard | condition | otherwise |"
    yield "| --- | --- | --- |"
    for guard in guards:
        otherwise = ", ".join(_link(outcome) for outcome in refusals(guard))
        source = guard.__module__.removeprefix("comity._").replace(".", "/")
        yield f"| [{_words(guard.__name__)}](../../{source}.py) | {_docstring(guard)} | {otherwise} |"
    yield ""


def _deadlines(contract: Contract) -> Iterator[str]:
    if contract.deadlines is None:
        return
    yield "### Deadlines"
    yield ""
    yield "| in state | becomes | because |"
    yield "| --- | --- | --- |"
    for state, rule in contract.deadlines.rules.items():
        yield f"| `{state}` | `{rule.to}` | {rule.reason} |"
    yield ""


def _schema(schema: Schema) -> Iterator[str]:
    yield "| field | | type | meaning |"
    yield "| --- | --- | --- | --- |"
    for field in schema.fields:
        needed = "required" if field.required else "optional"
        general = field.superseded_by and f"superseded: use {field.superseded_by}"
        lasting = (
            "[never erased](../explanations/privacy.md#what-can-never-be-erased)"
            if field.name in RETENTION_WARNINGS
            else ""
        )
        meaning = "; ".join(filter(None, (field.meaning, general, lasting)))
        yield f"| `{field.name}` | {needed} | {field.type.description} | {meaning} |"
    if schema.exactly_one:
        yield ""
        yield f"Give exactly one of these fields: {', '.join(f'`{name}`' for name in schema.exactly_one)}."
    yield ""


def _contract(contract: Contract) -> Iterator[str]:
    yield f"## Contract `{contract.name}`, version {contract.version}"
    yield ""
    where = contract.record.key("X").removesuffix("X")  # a key may escape other characters than letters
    yield (
        f"{contract.title}. When you sign a statement of this contract, give the record's {contract.subject.noun} as "
        f"its *subject*. In a proof, you can recognise such a record by its key, which begins with `{where}`."
    )
    yield ""
    newest = CONTRACTS[(contract.name, newest_versions()[contract.name])]
    if contract is not newest:
        yield from _older(contract, newest)
        return
    if contract.sources:
        yield f"If the agreement of the two sides says nothing, the contract follows: {'; '.join(contract.sources)}."
        yield ""
    for machine in contract.machines:
        yield f"### {machine.name.capitalize()}"
        yield ""
        yield from _machine(contract, machine)
    yield from _deadlines(contract)
    yield f"### Who may do what in `{contract.name}`"
    yield ""
    yield from _events(contract)
    yield f"### Guards of `{contract.name}`"
    yield ""
    yield from _guards(contract)


def _row(row: Transition | None) -> str:
    """Summarise a transition in one line, to compare versions."""
    if row is None:
        return "no row"
    who = "; ".join(f"`{each.role}` ({_words(each.side.__name__)})" for each in row.who)
    guards = ", ".join(_words(guard.__name__) for guard in row.guards) or "no guard"
    return f"{who}: {guards}"


def _older(contract: Contract, newest: Contract) -> Iterator[str]:
    """Yield the section of an older contract version: only its differences from the newest."""
    yield f"It differs from version {newest.version} in these rows:"
    yield ""
    for machine in contract.machines:
        yield f"![{contract.name}: {machine.name}](../diagrams/{diagram_name(contract, machine)}.svg)"
        yield ""
    yield f"| from | event | in version {contract.version} | in version {newest.version} |"
    yield "| --- | --- | --- | --- |"
    for machine, other in zip(contract.machines, newest.machines, strict=False):
        for key in dict.fromkeys((*machine.transitions, *other.transitions)):
            old, new = machine.transitions.get(key), other.transitions.get(key)
            here, there = _row(old), _row(new)
            if here == there and old is not None and new is not None and old.effect is not new.effect:
                here = "the same, with another effect"
            if here != there:
                yield f"| `{key[0]}` | `{key[1]}` | {here} | {there} |"
    yield ""
    for added in newest.machines[len(contract.machines) :]:
        yield f"It does not have the state machine `{added.name}`."
        yield ""
    if guards := {guard: None for guard in _all_guards(contract) if guard not in _all_guards(newest)}:
        yield from _guard_table(guards)


def _incidents() -> Iterator[str]:
    yield "## Incidents"
    yield ""
    yield "| code | meaning | consequence | needs |"
    yield "| --- | --- | --- | --- |"
    for code, incident in INCIDENTS.items():
        needs = "the seal, and new seals to continue" if incident.breaks_seal else ""
        needs = "the new vehicle and new seals to continue" if incident.changes_vehicle else needs
        yield f"| `{code}` | {incident.meaning} | {incident.consequence} | {needs} |"
    yield ""


def _parameters() -> Iterator[str]:
    yield "## Parameters"
    yield ""
    yield "A default applies if neither the genesis record nor a proposal sets the parameter. Defaults never change,"
    yield "because old ledgers replay by them. Where a new network begins with another value, the table gives both."
    yield ""
    yield "| name | default | limits | meaning |"
    yield "| --- | --- | --- | --- |"
    recommended = with_required_values(with_recommended_values({}, newest_versions()))
    for name, rule in PARAMETERS.items():
        limits = f"{rule.lowest} to {rule.highest}" if isinstance(rule, IntegerParameter) else "text"
        values = f"`{rule.default}`"
        if name in recommended:
            values += f"; **a new network has** `{recommended[name]}`"
        yield f"| `{name}` | {values} | {limits} | {rule.meaning} |"
    yield ""


def _payloads(contracts: Iterable[Contract]) -> Iterator[str]:
    """Yield the payloads of these contracts. Of an earlier version, yield those that differ from today's."""
    maps: dict[str, Schema] = {}
    documents = payload_schemas()
    for contract in contracts:
        for event, schema in contract.schemas.items():
            if not _is_newest(contract) and f"{contract.name}.{event}.v{contract.version}" not in documents:
                continue
            version = "" if _is_newest(contract) else f", version {contract.version}"
            yield f"### `{contract.name}.{event}`{version}"
            yield ""
            general = " or ".join(map(str, schema.superseded_by))
            advice = f"This event is superseded, but still accepted. Use {general} instead."
            yield f"{schema.meaning} {advice}" if general else schema.meaning
            yield ""
            yield from _schema(schema)
            maps.update(schema.maps())
    if not maps:
        return
    yield "## Maps in payloads"
    yield ""
    for name, schema in maps.items():
        yield f"### Map `{name}`"
        yield ""
        yield from _schema(schema)


def lines() -> Iterator[str]:
    yield _INTRODUCTION
    yield "## Roles"
    yield ""
    yield ", ".join(f"`{role}`" for role in ROLES) + "."
    yield ""
    contracts = [each for each in CONTRACTS.values() if _is_newest(each)]
    yield "## The contracts"
    yield ""
    yield "Each contract has a page with its states, events, conditions and payloads."
    yield ""
    for contract in contracts:
        yield f"- [`{contract.name}`, version {contract.version}]({page_name(contract)})"
    yield ""
    yield from _incidents()
    yield from _parameters()
    yield "## Payloads"
    yield ""
    yield "A field that its contract's page does not list is refused. Each payload has a [JSON Schema](../schemas)."
    yield ""
    for contract in contracts:
        yield f"- [Payloads of `{contract.name}`]({page_name(contract)}#payloads)"
    yield ""
    yield "## Outcomes"
    yield ""
    yield "| number | name |"
    yield "| --- | --- |"
    for outcome in Outcome:
        yield f"| {outcome.value} | {_link(outcome)} |"


def page_name(contract: Contract) -> str:
    return f"contract-{contract.name}.md"


def contract_text(contract: Contract) -> str:
    """Return the page of one contract's newest version."""
    introduction = (
        f"# The `{contract.name}` contract\n\n"
        "[Contracts](contracts.md) explains these tables, and lists the roles and parameters. `make generate` writes\n"
        "this page; do not edit it by hand.\n"
    )
    if contract.name == "escort":
        introduction += _ESCORT_CASES
    parts = (introduction, *_contract(contract), "## Payloads", "", *_payloads([contract]))
    return "\n".join(parts).rstrip() + "\n"


def earlier_text() -> str:
    contracts = [each for each in CONTRACTS.values() if not _is_newest(each)]
    sections = (line for contract in contracts for line in _contract(contract))
    return "\n".join((_EARLIER_INTRODUCTION, *sections, "## Payloads", "", *_payloads(contracts)))


def outcome_lines() -> Iterator[str]:
    yield _OUTCOMES_INTRODUCTION
    kinds = kinds_by_outcome()
    for outcome in Outcome:
        advice = advice_of(outcome)
        yield f"## {outcome.value} {outcome.fact}"
        yield ""
        yield advice.means
        yield ""
        yield f"**What to do.** {advice.do}"
        yield ""
        if outcome in STATEMENT_OUTCOMES:
            yield "Every kind of statement can have this outcome."
            yield ""
        elif outcome in kinds:
            listed = ", ".join(f"`{kind}`" for kind in kinds[outcome])
            yield f"These kinds of statement can have this outcome: {listed}."
            yield ""


def text() -> str:
    return "\n".join(lines()) + "\n"


def outcomes_text() -> str:
    return "\n".join(outcome_lines()).rstrip() + "\n"


if __name__ == "__main__":
    sys.stdout.write(outcomes_text() if sys.argv[1:] == ["outcomes"] else text())
