"""An office's name servers and proxy, for tests that `run_isolated` has put in a network of their own."""

import ipaddress
import select
import socket
import socketserver
import ssl
import struct
import subprocess
import threading
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import urlsplit

from tests.nodes.setup.installation.namespaces_support import shell

A, AAAA = 1, 28
_ANSWER, _NO_SUCH_NAME = 0x8180, 0x8183
_HEADER_BYTES = 12


def family_of(address):
    return socket.AF_INET6 if ":" in address else socket.AF_INET


def serve(kind, address, port, handler):
    server = type("Server", (kind,), {"address_family": family_of(address), "daemon_threads": True})(
        (address, port), handler
    )
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server


def replace_system_file(folder, path, text):
    """Change a file for this mount namespace only."""
    own = folder / path.replace("/", "-")
    if not own.exists():
        own.touch()
        shell(f"mount --bind {own} {path}")
    own.write_text(text)


def resolver_files(*servers):
    return {
        "/etc/hosts": "127.0.0.1 localhost\n::1 localhost\n",
        "/etc/nsswitch.conf": "passwd: files\ngroup: files\nhosts: files dns\n",
        "/etc/resolv.conf": "".join(f"nameserver {each}\n" for each in servers),
    }


def use_name_servers(folder, *servers):
    for path, text in resolver_files(*servers).items():
        replace_system_file(folder, path, text)


class NameServer:
    """Answers from `names`, a name's addresses. It stays silent about the types in `ignored`."""

    def __init__(self, address, names, ignored=()):
        self.names = names
        self.ignored = set(ignored)
        answer = self._answer

        class Handler(socketserver.BaseRequestHandler):
            def handle(self):
                query, connection = self.request
                if reply := answer(query):
                    connection.sendto(reply, self.client_address)

        serve(socketserver.UDPServer, address, 53, Handler)

    def _answer(self, query):
        end = query.index(0, _HEADER_BYTES)
        rest, labels = query[_HEADER_BYTES:end], []
        while rest:
            labels.append(rest[1 : 1 + rest[0]].decode())
            rest = rest[1 + rest[0] :]
        name = ".".join(labels).lower()
        (kind,) = struct.unpack_from("!H", query, end + 1)
        if kind in self.ignored:
            return None
        addresses = map(ipaddress.ip_address, self.names.get(name, ()))
        values = [each.packed for each in addresses if kind == {4: A, 6: AAAA}[each.version]]
        flags = _ANSWER if name in self.names else _NO_SUCH_NAME
        records = [struct.pack("!3HIH", 0xC000 | _HEADER_BYTES, kind, 1, 0, len(each)) + each for each in values]
        header = query[:2] + struct.pack("!5H", flags, 1, len(records), 0, 0)
        return header + query[_HEADER_BYTES : end + 5] + b"".join(records)


def dead_name_server(address):
    return NameServer(address, {}, (A, AAAA))


class ForwardProxy:
    """Notes the target of each request. It can `break_tunnels`, or answer everything with `sign_in_page`."""

    def __init__(self, address, names):
        self.targets = []
        self.break_tunnels = False
        self.sign_in_page = False
        proxy = self

        class Handler(BaseHTTPRequestHandler):
            rbufsize = 0  # what follows the head is relayed from the socket

            def forward(self):
                target = urlsplit(self.path if "://" in self.path else f"//{self.path}")
                proxy.targets.append(target.netloc)
                if proxy.sign_in_page:
                    return reply(self, 200, "text/html", b"<!DOCTYPE html>\n<title>Sign in</title>")
                host = names.get(target.hostname, [target.hostname])[0]
                with suppress(OSError), socket.create_connection((host, target.port or 80)) as server:
                    if self.command == "CONNECT":
                        self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
                    else:
                        del self.headers["connection"]
                        path = self.path.removeprefix(f"http://{target.netloc}")
                        headers = "".join(f"{name}: {value}\r\n" for name, value in self.headers.items())
                        server.sendall(f"{self.command} {path} HTTP/1.1\r\n{headers}connection: close\r\n\r\n".encode())
                    if not proxy.break_tunnels:
                        _relay(self.connection, server)
                return None

            do_CONNECT = do_GET = do_POST = do_PUT = do_HEAD = do_DELETE = forward

        serve(ThreadingHTTPServer, address, 3128, Handler)
        self.url = f"http://[{address}]:3128" if ":" in address else f"http://{address}:3128"


def _relay(one, other):
    while True:
        for source in select.select([one, other], [], [])[0]:
            data = source.recv(65536)
            if not data:
                return
            (other if source is one else one).sendall(data)


def reply(handler, status, media_type, body):
    handler.send_response(status)
    handler.send_header("Content-Type", media_type)
    handler.send_header("Content-Length", str(len(body)))
    handler.end_headers()
    handler.wfile.write(body)


def web_server(address, port, status=200, certificate=None):
    """Answer every request with an empty JSON object. Return the list of the paths that were requested."""
    paths = []

    class Handler(BaseHTTPRequestHandler):
        def answer(self):
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
            paths.append(self.path)
            reply(self, status, "application/json", b"" if status == 204 else b"{}")

        do_GET = do_POST = answer

    class Server(ThreadingHTTPServer):
        def finish_request(self, request, client_address):
            with suppress(OSError):
                if certificate:
                    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
                    context.load_cert_chain(certificate, certificate.with_suffix(".key"))
                    request = context.wrap_socket(request, server_side=True)
                super().finish_request(request, client_address)

    serve(Server, address, port, Handler)
    return paths


def self_signed(folder, name):
    path = folder / f"{name}.pem"
    key = f"-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout {path.with_suffix('.key')}"
    shell(f"openssl req -x509 {key} -subj /CN={name} -addext subjectAltName=DNS:{name} -out {path}")
    return path


def comity(*arguments):
    """Run the command in a process of its own, which reads the environment anew."""
    command = ["comity", *map(str, arguments)]
    return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
