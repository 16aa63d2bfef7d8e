"""gRPC server reflection, by which tools such as grpcurl learn the gateway's service without its `.proto` file."""

import importlib.util

import grpc.aio
import structlog
from google.protobuf.descriptor_pool import DescriptorPool

from comity._api.proto import gateway_pb2
from comity._api.runtime.bounded_protobuf import add_bounded_service
from comity._ledger.installation import install_command

_log = structlog.get_logger("comity.api.gateway._server.reflection")


def add_reflection(server: grpc.aio.Server) -> None:
    """Describe the public service only. A gateway that was upgraded without the library serves devices all the same."""
    if importlib.util.find_spec("grpc_reflection") is None:
        _log.warning("grpc_reflection_off", remedy=install_command("gateway"))
        return
    from grpc_reflection.v1alpha import reflection, reflection_pb2

    pool = DescriptorPool()
    files = (gateway_pb2.DESCRIPTOR, reflection_pb2.DESCRIPTOR)
    for file in files:
        pool.AddSerializedFile(file.serialized_pb)
    names = [service.full_name for file in files for service in file.services_by_name.values()]
    service = reflection_pb2.DESCRIPTOR.services_by_name["ServerReflection"]
    add_bounded_service(server, service, reflection.aio.ReflectionServicer(names, pool))
