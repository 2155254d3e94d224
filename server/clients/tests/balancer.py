"""HAProxy in front of the nodes, with the configuration of the manual."""

import re
import socket
import subprocess
from pathlib import Path

from nodes import free_ports, own_host, wait_until

MANUAL = Path(__file__).resolve().parents[3] / "docs/use/other-languages.md"


class Balancer:
    def __init__(self, cluster, folder, stack):
        host = own_host()
        self.address = f"{host}:{free_ports(host, 1)[0]}"
        self._names = {node: f"node{number}" for number, node in enumerate(cluster, 1)}
        self._control = str(folder / "haproxy.socket")
        text = re.search(r"^```haproxy\n(.*?)^```", MANUAL.read_text(), re.M | re.S)[1]
        text = text.replace("bind :7400", f"bind {self.address}")
        for node, name in self._names.items():
            text = text.replace(f"{name}:7400", node.address)
        file = folder / "haproxy.cfg"
        file.write_text(f"global\n  stats socket {self._control} level admin\n{text}")
        with open(folder / "haproxy.log", "w") as log:
            process = subprocess.Popen(["haproxy", "-db", "-f", file], stderr=log)
        stack.callback(process.wait)
        stack.callback(process.kill)
        wait_until(lambda: Path(self._control).exists() or process.poll() is not None, "HAProxy")
        assert process.poll() is None, (folder / "haproxy.log").read_text()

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
