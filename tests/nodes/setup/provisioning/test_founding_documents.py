"""The documents for founding a network, and attacks on parts, terms and the comparison of fingerprints."""

from collections.abc import Callable
from dataclasses import replace

import pytest
from hypothesis import given
from hypothesis import strategies as st

from comity._contracts.kernel.parameters import PARAMETERS, IntegerParameter
from comity._ledger.errors import LedgerError, Malformed, Untrue
from comity._ledger.tlog.note import NoteSigner, format_note, parse_note
from comity._nodes.config.founding_parameters import with_required_values
from comity._nodes.setup.provisioning.founding_documents import (
    MAX_PART_BYTES,
    MAX_TERMS_BYTES,
    Agreement,
    AuthorityPart,
    NetworkTerms,
    fingerprint,
    parse_part,
    parse_terms,
    sign_part,
)
from comity._nodes.setup.provisioning.rehearsal_network import newest_contracts
from comity._nodes.validator.transport.certificates import certificate_der, issue
from tests.support.nodes.parts import GOLDEN, TERMS, Side, golden, side

KZ, CN, KG = side("kz-kgd"), side("cn-gacc"), side("kg-gts")


# --- a part ----------------------------------------------------------------------------------------------------------


def test_the_golden_part_is_what_the_code_writes_and_reads() -> None:
    assert golden() == GOLDEN.read_bytes()
    part = parse_part(GOLDEN.read_bytes())
    assert (part.name, part.country) == ("kz-kgd", "KZ")
    assert [(each.name, each.address) for each in part.validators] == [
        ("kz-kgd-1", "203.0.113.11:7000"),
        ("kz-kgd-2", "203.0.113.12:7000"),
    ]


@pytest.mark.parametrize(
    ("before", "after"),
    [("kz.example:7000", "evil.example:7000"), ("authority kz-kgd KZ", "authority kz-kgd KG")],
)
def test_a_part_that_was_altered_on_its_way_is_refused_and_says_so(before: str, after: str) -> None:
    changed = KZ.file.replace(before.encode(), after.encode(), 1)
    assert changed != KZ.file
    with pytest.raises(Untrue, match="part of kz-kgd: the key of kz-kgd has not signed this text"):
        parse_part(changed)


def test_a_part_cannot_name_a_key_that_its_author_does_not_have() -> None:
    """Whichever of the keys it is: all others sign, and the thief signs with one of his own in its place."""
    thief = NoteSigner.generate()
    for number, key in enumerate(KZ.part.keys):
        signers = [thief.sign if at == number else sign for at, sign in enumerate(KZ.signers)]
        with pytest.raises(Untrue, match=f"the key of {key.name} has not signed"):
            sign_part(KZ.part, signers)


def test_a_part_without_one_of_its_signatures_or_with_them_exchanged_is_refused() -> None:
    note = parse_note(KZ.file)
    one, two, *others = note.signatures
    for lines in ((two, *others), (one, two, *others[:-1]), (two, one, *others), (one, one, *others)):
        with pytest.raises(Untrue, match="expected one signature of each key that it names"):
            parse_part(format_note(replace(note, signatures=lines)))


def test_the_ca_must_be_a_valid_self_signed_ca_certificate() -> None:
    node, _ = issue(KZ.keys.ca, "kz-kgd-1", KZ.keys.ca.certificate.not_valid_before_utc)
    other = bytearray(KZ.part.ca_certificate)
    other[-1] ^= 1
    for der in (certificate_der(node), bytes(other), KZ.part.ca_certificate + b"\0", b"\0"):
        with pytest.raises(Malformed, match="CA certificate of kz-kgd"):
            sign_part(replace(KZ.part, ca_certificate=der), KZ.signers)


def test_other_files_and_oversized_ones_are_not_accepted_as_a_part() -> None:
    for data in (b"", b"\x1b[2J", TERMS.text().encode(), KZ.file[1:], KZ.keys.ca.certificate_pem):
        with pytest.raises(Malformed, match="is not a network part"):
            parse_part(data)
    with pytest.raises(Malformed, match="too large"):
        parse_part(KZ.file + b"\n" * MAX_PART_BYTES)
    for end in range(60, len(KZ.file), 97):
        with pytest.raises(LedgerError):
            parse_part(KZ.file[:end])


@pytest.mark.parametrize(
    "change",
    [
        lambda part: replace(part, name="KZ"),
        lambda part: replace(part, country="Kz"),
        lambda part: replace(part, validators=()),
        lambda part: replace(part, validators=part.validators[::-1]),
        lambda part: replace(part, validators=(part.validators[0],) * 10),
        lambda part: replace(part, validators=(replace(part.validators[0], address="kz.example"),)),
        lambda part: replace(part, validators=(replace(part.validators[0], address="kz\u202e.example:1"),)),
        lambda part: replace(part, validators=(replace(part.validators[0], name="cn-gacc-1"),)),
    ],
)
def test_a_part_has_one_canonical_form(change: Callable[[AuthorityPart], AuthorityPart]) -> None:
    part = change(KZ.part)
    signers = [NoteSigner.generate().sign] * len(part.keys)
    with pytest.raises(Malformed):
        sign_part(part, signers)


def test_in_the_genesis_record_an_authority_is_what_a_rehearsal_would_make_of_its_keys() -> None:
    assert parse_part(KZ.file).genesis == KZ.keys.genesis


# --- the terms -------------------------------------------------------------------------------------------------------


@given(
    st.integers(0, 2**45),
    st.booleans(),
    st.dictionaries(
        st.sampled_from([name for name, rule in PARAMETERS.items() if isinstance(rule, IntegerParameter)]),
        st.integers(0, 2_000),
    ),
)
def test_terms_are_read_as_they_were_written_or_not_at_all(
    time_ms: int, production: bool, parameters: dict[str, int | str]
) -> None:
    terms = NetworkTerms(
        "comity.example/Бахты", time_ms, newest_contracts(), with_required_values(parameters), production
    )
    try:
        found = parse_terms(terms.text().encode())
    except Malformed:  # a value out of its limits
        return
    assert found == terms


@pytest.mark.parametrize(
    ("before", "after", "match"),
    [
        ("origin comity", "origin com ity", "without spaces"),
        ("cosigners majority", "cosigners any", "expected the line 'cosigners majority'.*write the terms again"),
        ("parameter bound_roles all\n", "", "every new network has all, got none.*write the terms again"),
        ("parameter named_decisions 1", "parameter named_decisions 0", "every new network has 1, got 0"),
        ("contract escort 2", "contract escort 2\ncontract escort 2", "canonical"),
        ("contract escort 2", "contract escort 999", "both sides need a release that has it"),
        ("contract escort", "contract \x1b[2Jescort", "both sides need a release"),
        ("parameter offer_lapse_s 3600", "parameter offer_lapse_s 03600", "canonical decimal"),
        ("parameter offer_lapse_s 3600", "parameter offer_lapse_s 1", "expected 10 to"),
        ("parameter offer_lapse_s 3600", "parameter lapse 1", "this release knows"),
        ("parameter offer_lapse_s 3600", "parameter iat_skew_soft_s 86400\nparameter iat_skew_hard_s 60", "canonical"),
        ("parameter named", "parameter iat_skew_hard_s 60\nparameter named", "iat_skew_soft_s: expected at most"),
        ("parameter offer_lapse_s 3600", "parameter posts KZ/BAKHTY  CNBKT", "posts"),
        ("parameter offer_lapse_s 3600", "price 1", "expected 'contract NAME VERSION'"),
        ("time ", "time -", "canonical decimal"),
    ],
)
def test_invalid_terms_are_refused(before: str, after: str, match: str) -> None:
    text = TERMS.text()
    assert before in text
    with pytest.raises((Malformed, Untrue), match=match) as raised:
        parse_terms(text.replace(before, after, 1).encode())
    assert "\x1b" not in str(raised.value)


def test_terms_that_are_large_or_cut_short_are_refused() -> None:
    data = TERMS.text().encode()
    with pytest.raises(Malformed, match="too large"):
        parse_terms(data + b"\n" * MAX_TERMS_BYTES)
    for wrong in (b"", data[:30], data[:60], data[:-1], data + b"\n", data + b"\xff", KZ.file):
        with pytest.raises(Malformed):
            parse_terms(wrong)


# --- the agreement ---------------------------------------------------------------------------------------------------


def test_two_parts_of_one_authority_with_different_keys_are_refused() -> None:
    again = Side("kz-kgd", "KZ", "kz.example")
    with pytest.raises(Untrue, match="two different parts of kz-kgd"):
        Agreement.of(TERMS, [KZ.part, CN.part, again.part])


def test_one_authority_alone_cannot_form_a_network() -> None:
    with pytest.raises(Untrue, match="at least two authorities, got kz-kgd"):
        Agreement.of(TERMS, [KZ.part, KZ.part])


def test_two_authorities_share_no_country_no_key_no_ca_and_no_address() -> None:
    other = Side("kz-other", "KZ", "other.example")
    place = Side("cn-gacc", "CN", "kz.example")
    cosigner = replace(CN.part.validators[1], cosigner_key=KZ.part.log_key)
    for part, match in (
        (other.part, "both from KZ"),
        (place.part, "kz-kgd-1 and cn-gacc-1 are both at kz.example:7000"),
        (replace(CN.part, ca_certificate=KZ.part.ca_certificate), "the same CA"),
        (replace(CN.part, registrar_key=KZ.part.registrar_key), "kz-kgd/registrar and cn-gacc/registrar have the same"),
        (replace(CN.part, validators=(CN.part.validators[0], cosigner)), "kz-kgd and cn-gacc-2 have the same key"),
    ):
        with pytest.raises(Untrue, match=match):
            Agreement.of(TERMS, [KZ.part, part])


def test_parts_that_give_an_invalid_genesis_record_are_refused() -> None:
    twice = replace(CN.part, log_key=CN.part.validators[0].cosigner_key)
    with pytest.raises(Untrue, match=r"these parts do not form a valid network: .* occurs twice"):
        Agreement.of(TERMS, [KZ.part, twice])
    one_key = replace(CN.part, log_key=CN.part.registrar_key)
    with pytest.raises(
        Untrue, match=r"these parts do not form a valid network: .*registrar key of cn-gacc is its log key, too"
    ):
        Agreement.of(TERMS, [KZ.part, one_key])


@given(st.permutations([KZ.part, CN.part, KG.part, CN.part]))
def test_the_files_give_the_same_bytes_in_any_order(parts: list[AuthorityPart]) -> None:
    first = Agreement.of(TERMS, [CN.part, KG.part, KZ.part])
    found = Agreement.of(TERMS, parts)
    assert found.genesis.encode() == first.genesis.encode()
    assert found.text() == first.text()


def test_any_difference_changes_the_fingerprint() -> None:
    """Also what the genesis record does not hold: addresses, and how many have to cosign."""
    moved = replace(
        CN.part, validators=(replace(CN.part.validators[0], address="evil.example:1"), *CN.part.validators[1:])
    )
    agreed = [
        Agreement.of(terms, [KZ.part, part])
        for terms, part in (
            (TERMS, CN.part),
            (TERMS, moved),
            (TERMS, Side("cn-gacc", "CN", "cn.example").part),
            (replace(TERMS, production=True), CN.part),
            (replace(TERMS, time_ms=TERMS.time_ms + 1), CN.part),
            (replace(TERMS, parameters={}), CN.part),
        )
    ]
    said = [each.codes[name] for each in agreed for name in ("kz-kgd", "cn-gacc")]
    assert len(set(said)) == len(said)


# --- the telephone call ----------------------------------------------------------------------------------------------


@pytest.fixture(scope="module")
def agreement() -> Agreement:
    return Agreement.of(TERMS, [KZ.part, CN.part])


def test_our_own_fingerprint_is_not_accepted_as_the_other_sides(agreement: Agreement) -> None:
    with pytest.raises(Untrue, match="is what kz-kgd reads out itself"):
        agreement.check_received_codes("kz-kgd", [agreement.codes["kz-kgd"]])


def test_a_wrong_fingerprint_is_refused_without_revealing_the_right_one(agreement: Agreement) -> None:
    right = agreement.codes["cn-gacc"]
    wrong = right[:-1] + str((int(right[-1]) + 1) % 10)
    with pytest.raises(Untrue, match="is not what cn-gacc reads out") as raised:
        agreement.check_received_codes("kz-kgd", [wrong])
    assert right not in str(raised.value)
    with pytest.raises(Untrue, match="is not what cn-gacc reads out"):
        agreement.check_received_codes("kz-kgd", [right, wrong])
    for text in ("", right[:-1], right + "1", right[:-1] + "x", right[:-1] + "\x1b"):
        with pytest.raises(Malformed, match="expected 30 digits"):
            agreement.check_received_codes("kz-kgd", [text])


def test_the_right_fingerprint_is_accepted_with_any_spacing_and_digit_forms(agreement: Agreement) -> None:
    right = agreement.codes["cn-gacc"]
    wide = "".join(chr(ord(each) + 0xFEE0) for each in right)  # as a Chinese keyboard may write them
    for text in (right, right.replace("-", " "), right.replace("-", ""), f" {right} ", wide):
        agreement.check_received_codes("kz-kgd", [text])


def test_with_three_authorities_both_other_fingerprints_are_required() -> None:
    three = Agreement.of(TERMS, [KZ.part, CN.part, KG.part])
    with pytest.raises(Untrue, match="expected what kg-gts reads out, too"):
        three.check_received_codes("kz-kgd", [three.codes["cn-gacc"]] * 2)
    three.check_received_codes("kz-kgd", [three.codes["kg-gts"], three.codes["cn-gacc"]])


def test_fingerprints_are_stable_across_releases() -> None:
    assert fingerprint("comity network agreement v1\n", "kz-kgd") == "12506-16720-85305-67473-40022-85429"


def test_a_loopback_address_is_allowed_only_if_all_validators_have_one() -> None:
    here, there = Side("kz-kgd", "KZ", "127.0.0.1"), Side("cn-gacc", "CN", "127.0.0.2")
    assert Agreement.of(TERMS, [here.part, there.part]).parts
    with pytest.raises(Untrue, match=r"kz-kgd-1 is listed at 127\.0\.0\.1:7000, .*kz-kgd makes its part again"):
        Agreement.of(TERMS, [here.part, CN.part])
