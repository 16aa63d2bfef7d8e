"""Comity, a shared ledger of two customs authorities.

Programs import `comity.client` and `comity.verify`. In the repository, each of the other packages is a top-level
folder, and the links beside this file lead there.
"""

from comity.compat import install as _install_compat

_install_compat()
