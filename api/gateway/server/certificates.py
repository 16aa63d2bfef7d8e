"""Gives a running gateway its renewed certificates: towards its validators, and for HTTPS."""

import asyncio
import ssl

import grpc

from comity._api.gateway.config import GatewayConfig
from comity._api.gateway.core import Gateway
from comity._api.runtime.expiry import certificate_expiries
from comity._api.runtime.renewal import RENEWAL_CHECK_S, RenewableCertificate


class GatewayCertificates:
    def __init__(self, config: GatewayConfig) -> None:
        tls, public = config.tls, config.public_tls
        self._own = RenewableCertificate(tls.certificate, tls.private_key, tls.authority_ca) if tls else None
        self._public = RenewableCertificate(public.certificate, public.private_key) if public else None

    def for_validators(self) -> grpc.ChannelCredentials | None:
        return None if self._own is None else grpc.ssl_channel_credentials(self._own.ca, *self._own.pair)

    async def follow(self, gateway: Gateway, https: ssl.SSLContext | None) -> None:
        name, public = gateway.config.name, gateway.config.public_tls
        while True:
            if self._own is not None:
                if await asyncio.to_thread(self._own.reload):
                    await gateway.pool._reconnect(self.for_validators())
                    _replace_expiry(gateway, f"certificate of {name}", self._own)
                gateway.pool._certificate_fault = self._own.fault()
            is_renewed = await asyncio.to_thread(self._public.reload) if self._public else False
            if is_renewed and self._public and public and https:
                https.load_cert_chain(public.certificate, public.private_key)
                _replace_expiry(gateway, f"public certificate of {name}", self._public)
            await asyncio.sleep(RENEWAL_CHECK_S)


def _replace_expiry(gateway: Gateway, what: str, renewed: RenewableCertificate) -> None:
    others = [each for each in gateway.endings if each.what != what]
    gateway.endings[:] = [*others, *certificate_expiries(what, renewed.pair[1])]  # metrics and health share the list
