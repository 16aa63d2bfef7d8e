"""A machine's `install.sh`, with a stand-in for the bundle."""

import hashlib
import shutil
import subprocess

from comity._nodes.setup.installation.machine_folders import install_script

FAILS_ONCE = """mkdir -p $1/bin
[ -e tried ] || { touch tried; exit 1; }
echo "echo installed" > $1/bin/comity
chmod +x $1/bin/comity
"""


def test_an_interrupted_installation_of_the_program_is_repeated(tmp_path):
    (tmp_path / "bundle").mkdir()
    (tmp_path / "bundle/install.sh").write_text(FAILS_ONCE)
    shutil.make_archive(tmp_path / "bundle", "tar", tmp_path, "bundle")
    script = install_script(hashlib.sha256((tmp_path / "bundle.tar").read_bytes()).hexdigest())
    (tmp_path / "install.sh").write_bytes(script.replace(b"/opt/", b"./"))
    runs = [subprocess.run(["sh", tmp_path / "install.sh"], capture_output=True, text=True) for _ in range(2)]
    assert [(run.returncode, run.stdout) for run in runs] == [(1, ""), (0, "installed\n")]
