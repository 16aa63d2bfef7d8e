"""Starts a real nginx in the foreground, with all its files in one folder."""

import os
import subprocess

MAIN = """
daemon off;
pid {folder}/pid;
error_log {folder}/error.log;
{user}
events {{}}
http {{
    access_log off;
    client_body_temp_path {folder}/body;
    proxy_temp_path {folder}/proxy;
    fastcgi_temp_path {folder}/fastcgi;
    uwsgi_temp_path {folder}/uwsgi;
    scgi_temp_path {folder}/scgi;
    include {folder}/site;
}}
"""


def start_nginx(folder, site):
    (folder / "site").write_text(site)
    (folder / "main").write_text(MAIN.format(folder=folder, user="user root;" if os.geteuid() == 0 else ""))
    return subprocess.Popen(["nginx", "-p", str(folder), "-c", str(folder / "main")])
