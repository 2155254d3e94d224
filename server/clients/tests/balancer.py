"""HAProxy in front of the nodes, with the configuration of the manual."""

import re
import socket
import socketserver
import struct
import subprocess
import threading
from pathlib import Path

from nodes import free_ports, own_host, wait_until

MANUAL = Path(__file__).resolve().parents[3] / "docs/use/other-languages.md"


class NameServer(socketserver.BaseRequestHandler):
    """Answers a DNS query from the dictionary `server.hosts`."""

    def handle(self):
        query, reply = self.request
        question = query[12 : query.index(0, 12) + 5]
        host = self.server.hosts.get(question[1 : 1 + question[0]].decode())
        records = []
        if host and question.endswith(b"\0\1\0\1"):  # asks for an IPv4 address
            records = [struct.pack("!HHHIH", 0xC00C, 1, 1, 1, 4) + socket.inet_aton(host)]
        head = struct.pack("!5H", 0x8180 if host else 0x8183, 1, len(records), 0, 0)
        reply.sendto(b"".join([query[:2], head, question, *records]), self.client_address)


class Balancer:
    """Starts while no node's name is known, and learns the names from a DNS server of its own."""

    def __init__(self, cluster, folder, stack):
        host = own_host()
        self.address = f"{host}:{free_ports(host, 1)[0]}"
        self._names = {node: f"node{number}" for number, node in enumerate(cluster, 1)}
        self._control = str(folder / "haproxy.socket")
        text = re.search(r"^```haproxy\n(.*?)^```", MANUAL.read_text(), re.M | re.S)[1]
        text = text.replace("bind :7400", f"bind {self.address}")
        dns = stack.enter_context(socketserver.UDPServer((host, 0), NameServer))
        dns.hosts = {}
        threading.Thread(target=dns.serve_forever, daemon=True).start()
        stack.callback(dns.shutdown)
        # The machine's own resolver is left out.
        text = text.replace("parse-resolv-conf", f"nameserver own {host}:{dns.server_address[1]}")
        text = text.replace("init-addr libc,", "init-addr ")
        for node, name in self._names.items():
            text = text.replace(f"{name}:7400", f"{name}:{node.port}")
        file = folder / "haproxy.cfg"
        file.write_text(f"global\n  stats socket {self._control} level admin\n{text}")
        with open(folder / "haproxy.log", "w") as log:
            process = subprocess.Popen(["haproxy", "-db", "-f", file], stderr=log)
        stack.callback(process.wait)
        stack.callback(process.kill)
        wait_until(lambda: Path(self._control).exists() or process.poll() is not None, "HAProxy")
        assert process.poll() is None, (folder / "haproxy.log").read_text()
        dns.hosts |= {name: node.host for node, name in self._names.items()}
        for node in cluster:
            self.await_health(node, True)

    def _ask(self, command):
        with socket.socket(socket.AF_UNIX) as control:
            control.connect(self._control)
            control.sendall(f"{command}\n".encode())
            return control.makefile().read()

    def await_health(self, node, is_up):
        """Waits until the health check has taken the node in or out."""

        def has_changed():
            rows = (row.split(",") for row in self._ask("show stat").splitlines() if row)
            status = next(row[17] for row in rows if row[1] == self._names[node])
            return status == "UP" if is_up else status.startswith("DOWN")

        wait_until(has_changed, "HAProxy's health check")

    def send_only_to(self, chosen):
        """Concerns new connections. Those that exist stay."""
        for node, name in self._names.items():
            self._ask(f"set weight cairn/{name} {int(node in chosen)}")
