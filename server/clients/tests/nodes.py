"""Real nodes for the scenarios, as processes of the distribution."""

import contextlib
import hashlib
import itertools
import os
import random
import re
import socket
import subprocess
import time
import urllib.request
from pathlib import Path

PATIENCE_SECONDS = 150
ENVIRONMENT = {
    name: value
    for name, value in os.environ.items()
    if not name.startswith(("CAIRN_", "PYTHONPATH"))
}
JAVA = {"CAIRN_CDS": "use", "CAIRN_JAVA_OPTS": "-XX:TieredStopAtLevel=1 -Xmx512m"}
_GROUPS = itertools.count(random.randrange(50_000, 60_000))


def wait_until(condition, what):
    deadline = time.monotonic() + PATIENCE_SECONDS
    while not condition():
        assert time.monotonic() < deadline, f"waited in vain for {what}"
        time.sleep(0.05)


def own_host():
    """Returns a loopback address whose ports no outgoing connection takes."""
    return f"127.{random.randint(80, 250)}.{random.randint(1, 250)}.{random.randint(1, 250)}"


def free_ports(host, count):
    sockets = [socket.create_server((host, 0)) for _ in range(count)]
    ports = [each.getsockname()[1] for each in sockets]
    for each in sockets:
        each.close()
    return ports


class Node:
    def __init__(self, cairn, folder, *flags):
        self.cairn = cairn
        self.folder = Path(folder)
        self.folder.mkdir()
        self.host = own_host()
        # All connections come from 127.0.0.1, so the firewall tells the nodes by their groups.
        self.group = next(_GROUPS) if os.geteuid() == 0 else None
        self.port, self.peer_port, self.metadata_port = free_ports(self.host, 3)
        self.flags = list(flags)
        self.process = None

    @property
    def address(self):
        return f"{self.host}:{self.port}"

    def start(self):
        command = [
            self.cairn,
            "start",
            "--data-dir=data",
            f"--listen={self.address}",
            f"--metrics-listen={f'{self.host}:7480' if self.port else 'off'}",
        ]
        command += ["--log.segment-size=32MiB", "--log.disk-reserve=128MiB"]
        command += ["--limits.max-unapplied=32MiB", *self.flags]
        with open(self.folder / "out", "w") as out, open(self.folder / "log", "a") as log:
            self.process = subprocess.Popen(
                command,
                cwd=self.folder,
                env=ENVIRONMENT | JAVA,
                stdout=out,
                stderr=log,
                group=self.group,
            )

    def wait(self):
        out = self.folder / "out"
        wait_until(lambda: "\n" in out.read_text() or self.process.poll() is not None, "a node")
        assert self.process.poll() is None, (self.folder / "log").read_text()
        self.port = self.port or int(re.search(r"127\.0\.0\.1:(\d+)", out.read_text())[1])

    def is_ready(self):
        """Returns True if the next node may be taken down."""
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with contextlib.suppress(OSError), direct.open(f"http://{self.host}:7480/readyz?strict"):
            return True
        return False

    def stop(self):
        self.process.terminate()
        self.process.wait(PATIENCE_SECONDS)

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def command(self, *words):
        """Starts the `cairn` command, which uses the Java client."""
        return subprocess.Popen(
            [self.cairn, *words],
            env=ENVIRONMENT | JAVA | {"CAIRN_ENDPOINTS": self.address},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )

    def insist(self, *words):
        """Repeats a command that a cluster may refuse while it recovers."""
        deadline = time.monotonic() + PATIENCE_SECONDS
        while True:
            process = self.command(*words)
            output = process.communicate()[0]
            if process.returncode == 0:
                return output
            assert time.monotonic() < deadline, output


@contextlib.contextmanager
def cut_off(node, cluster):
    """Drops all packets between a node and its peers, but not those of clients. Needs root."""
    assert node.group, "only root can cut off a node"
    table = f"table ip cairn_clients_{node.group}"
    rules = "".join(
        f"meta skgid {source.group} ip daddr {target.host} drop;"
        for peer in cluster
        if peer is not node
        for source, target in ((node, peer), (peer, node))
    )
    chain = f"chain out {{ type filter hook output priority 0; {rules} }};"
    subprocess.run(["nft", f"{table} {{ {chain} }}"], check=True)
    try:
        yield
    finally:
        subprocess.run(["nft", f"delete {table}"], check=True)


def cluster(cairn, folder, *flags):
    nodes = {number: Node(cairn, folder / f"node-{number}", *flags) for number in (1, 2, 3)}
    members = ",".join(
        f"{n}={it.host}:{it.peer_port}/{it.metadata_port}" for n, it in nodes.items()
    )
    for number, node in nodes.items():
        node.flags += [f"--node-id={number}", "--cluster.name=test", f"--cluster.members={members}"]
    return list(nodes.values())


def secured(cairn, folder, *flags):
    """Returns a standalone node with mTLS and users. Its folder has the clients' credentials."""
    node = Node(cairn, folder / "secured", *flags)
    node.host, node.port = "127.0.0.1", 0
    for name in ("node", "ops"):
        openssl = (
            f"openssl req -x509 -newkey rsa:2048 -nodes -subj /CN={name} -keyout {name}.key"
            f" -out {name}.crt -addext subjectAltName=IP:127.0.0.1"
        )
        subprocess.run(openssl.split(), cwd=node.folder, check=True, capture_output=True)
    (node.folder / "site.token").write_bytes(b"secret\r\n")
    (node.folder / "access.yaml").write_text(
        "roles: {site: {write: [site/]}}\n"
        "users:\n"
        "  ops: {roles: [admin], certificate: ops}\n"
        f'  site: {{roles: [site], tokens: ["sha256:{hashlib.sha256(b"secret").hexdigest()}"]}}\n'
    )
    node.flags += ["--tls.certificate=node.crt", "--tls.key=node.key", "--tls.client-ca=ops.crt"]
    node.flags += ["--tls.client-certificate-optional=true", "--access.file=access.yaml"]
    return node
