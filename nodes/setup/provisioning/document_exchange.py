"""Configures gateways to copy attachments from each other and, if their authority wants it, to open documents."""

import re
from collections.abc import Collection, Iterable, Mapping, Sequence
from pathlib import Path

from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._ledger.algorithms import EDDSA, PrivateKey
from comity._ledger.atomic_files import replace_file
from comity._nodes.config import ConfigError, load_gateway_config
from comity._nodes.setup.provisioning.node_folders import FileContents, toml_text, write_files

COPIER_KEY = "copier.key"
ENVELOPE_KEY = "envelope.key"
GATEWAY_URL = r"https?://[^\s/?#@]+(?:/[^\s?#]*)?"


def copier_id(authority: str, gateway: str) -> str:
    """Return the participant id under which a gateway copies, such as `kz-kgd/gateway-1`."""
    return f"{authority}/{gateway.removeprefix(f'{authority}-')}"


def enrolment_advice(config: Path, authority: str, gateway: str) -> str:
    """Say what the registrar must do before a gateway can copy, with the thumbprint to compare."""
    thumbprint = PrivateKey.from_pem(config.with_name(COPIER_KEY).read_bytes()).public.kid.hex()
    return (
        f"{gateway} copies attachments once the registrar has enrolled {copier_id(authority, gateway)} with the role "
        f"auditor. The running gateway asks for that in the console; its key is {thumbprint}"
    )


def parse_sources(texts: Iterable[str]) -> list[dict[str, str]]:
    """Parse `AUTHORITY=URL` arguments into `[[attachments.copy.sources]]` tables. Raises ConfigError."""
    sources = []
    for text in dict.fromkeys(texts):
        match = re.fullmatch(f"([a-z0-9][a-z0-9-]*)=({GATEWAY_URL})", text)
        if match is None:
            raise ConfigError(f"expected AUTHORITY=URL, such as cn-gacc=https://gateway.example, got {text!r}")
        sources.append({"authority": match[1], "url": match[2]})
    return sources


def partner_ca_file(authority: str) -> str:
    """Return the name of another authority's CA in a node's folder."""
    return f"ca/{authority}.pem"


def with_partner_cas(sources: Iterable[Mapping[str, str]], authorities: Collection[str]) -> list[dict[str, str]]:
    """Return `sources`, of which those with HTTPS also trust their authority's CA, if it is one of `authorities`."""
    return [
        {**source, "authority_ca": partner_ca_file(source["authority"])}
        if source["url"].startswith("https:") and source["authority"] in authorities
        else dict(source)
        for source in sources
    ]


def with_copying(
    files: FileContents,
    config: Path,
    participant: str,
    sources: Sequence[Mapping[str, str]],
    cas: Mapping[str, bytes],
) -> FileContents:
    """Return `files` with a new key for a gateway's copier, and with its settings appended to `files[config]`.

    `cas` has the authorities' CAs, by name.
    """
    sources = with_partner_cas(sources, cas)
    files = files | {
        config.parent / each["authority_ca"]: cas[each["authority"]] for each in sources if "authority_ca" in each
    }
    parts = [
        str(files[config]),
        "\n# The gateway copies attachments once the registrar has enrolled this key, with the role auditor alone.\n",
        "[attachments.copy]\n",
        toml_text({"participant": participant, "key": COPIER_KEY}),
        *(f"\n[[attachments.copy.sources]]\n{toml_text(source)}" for source in sources),
    ]
    return files | {config: "".join(parts)} | new_copier_key(config)


def new_copier_key(config: Path) -> FileContents:
    key = PrivateKey.generate(EDDSA)
    return {config.with_name(COPIER_KEY): key.to_pem(), config.with_name(f"{COPIER_KEY}.pub"): key.public.cose_key}


def envelope_key_files(folder: Path, key: EnvelopePrivateKey) -> dict[Path, bytes]:
    """Return the files of an authority's first envelope key, in the folder of its keys."""
    return {folder / ENVELOPE_KEY: key.to_pem(), folder / f"{ENVELOPE_KEY}.pub": key.public_pem()}


def with_envelope_keys(files: FileContents, config: Path, keys: Sequence[EnvelopePrivateKey]) -> FileContents:
    """Return `files` with envelope keys in a gateway's folder, and named in the generated `files[config]`."""
    names = [ENVELOPE_KEY if number == 1 else f"envelope-{number}.key" for number in range(1, len(keys) + 1)]
    text = str(files[config]).replace("\n[attachments]\n", f"\n[attachments]\n{toml_text({'envelope_keys': names})}", 1)
    return (
        files | {config: text} | {config.with_name(name): key.to_pem() for name, key in zip(names, keys, strict=True)}
    )


def enable_copying(config: Path, sources: Sequence[Mapping[str, str]], ca: Path | None = None) -> str:
    """Add copying to an existing gateway's folder, and return what is left to do. A ConfigError changes nothing."""
    config = config.resolve()
    gateway = load_gateway_config(config)
    if gateway.attachments is None:
        raise ConfigError(f"{config}: expected a table [attachments]: this gateway keeps no files")
    if gateway.copying is not None:
        raise ConfigError(f"{config}: copies already; to change its sources, edit [[attachments.copy.sources]]")
    if ca is not None and len({each["authority"] for each in sources}) > 1:
        raise ConfigError("a CA vouches for one authority only: with --ca, name only the gateways of that authority")
    participant = copier_id(gateway.authority, gateway.name)
    cas = {} if ca is None else {each["authority"]: _text_of(ca).encode() for each in sources}
    files = with_copying({config: _text_of(config)}, config, participant, sources, cas)
    text = str(files.pop(config))
    write_files(files, durable=True)
    try:
        _replace_checked(config, text)
    except ConfigError:
        for path in files:
            path.unlink(missing_ok=True)
        raise
    return enrolment_advice(config, gateway.authority, gateway.name)


def _text_of(config: Path) -> str:
    try:
        return config.read_text(encoding="utf-8-sig")
    except (OSError, UnicodeError) as error:
        raise ConfigError(f"{config}: cannot be read as UTF-8: {error}") from error


def _replace_checked(config: Path, text: str) -> None:
    """Replace a configuration file, but only with one that loads."""
    draft = config.with_name(f"{config.name}.new")
    try:
        draft.write_text(text, encoding="utf-8")
        load_gateway_config(draft)
        replace_file(config, text.encode(), config.stat().st_mode & 0o777)
    except OSError as error:
        raise ConfigError(f"{config}: cannot be written: {error.strerror or error}") from error
    finally:
        draft.unlink(missing_ok=True)
