"""Version 1 of `registry`: an authority's own registrar can replace its key without governance."""

from comity._contracts.kernel.earlier_versions import Formerly, earlier_version
from comity._contracts.registry.history.v2 import MAY_ROTATE, REGISTRY_2

REGISTRY_1 = earlier_version(REGISTRY_2, REGISTRY_2.schemas, Formerly("rotate", guards=MAY_ROTATE))
