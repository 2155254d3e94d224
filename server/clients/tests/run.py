"""Runs one list of scenarios with both clients, against real nodes. `.ci/clients` calls it.

    run.py CAIRN FOLDER=INTERPRETER... [SCENARIO... | all]

Each language implements every scenario, as a program that must exit by itself. All installations
run a scenario at the same time, each with its own prefix. To cause a fault, a program prints the
name of a method of Stage, and waits for a line. The method runs once, when all programs have asked.
"""

import contextlib
import json
import signal
import socket
import sys
import tempfile
import time
from pathlib import Path

import cairn_client

import manual
import nodes
from balancer import Balancer
from overloaded import OverloadedNode
from programs import Installation, Program
from proxy import LossyProxy

SCENARIOS = [
    "security",
    "stale_offset",
    "reads_and_writes",
    "odd_data",
    "bad_arguments",
    "many_keys",
    "table",
    "conditions",
    "expiry",
    "scans",
    "clear",
    "transactions",
    "transaction_scans",
    "contention",
    "watches",
    "locks",
    "shared_with_java",
    "paused_holder",
    "lost_response",
    "unreachable",
    "overload",
    "runtime",
    "close",
    "samples",
    "stores",
    "hung_node",
    "killed_leader",
    "fallback_without_quorum",
    "web_applications",
]
# These run only if they are named, or with "all". They need root.
LONG_SCENARIOS = [
    "cut_off_behind_balancer",
    "web_applications_through_all_faults",
    "stores_through_failover",
]
# The modules of node/tests/stores, which run only where their frameworks are installed.
OF_THE_STORES = {"stores": ["express-session", "keyv"], "stores_through_failover": ["failover"]}
OF_THE_MANUAL = {
    "samples": manual.samples,
    "fallback_without_quorum": manual.fallback_without_quorum,
    "web_applications": manual.web_applications,
    "web_applications_through_all_faults": manual.web_applications_through_all_faults,
}


class Stage:
    """The nodes, and what a scenario may ask to have done to them."""

    def __init__(self, cairn, installations, stack):
        self.installations = installations
        self.prefixes = [f"{each.folder.name}/" for each in installations]
        self.programs = []
        self.java = None
        self.stack = stack
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        splits = ",".join(sorted(prefix + "m" for prefix in self.prefixes))
        self.cluster = nodes.cluster(cairn, folder, f"--split-keys={splits}")
        self.first, self.second, _ = self.cluster
        large = ["--limits.max-value=5MiB", "--limits.max-message=6MiB", "--log.max-record=6MiB"]
        secured = nodes.secured(cairn, folder, "--retry-window=50", *large)
        for node in [*self.cluster, secured]:
            stack.callback(node.kill)
            node.start()
        for node in [*self.cluster, secured]:
            node.wait()
        self.balancer = Balancer(self.cluster, folder, stack)
        self.faults = stack.enter_context(contextlib.ExitStack())  # undone after each scenario
        closed_port = stack.enter_context(socket.socket())
        closed_port.bind(("127.0.0.1", 0))
        addresses = [node.address for node in self.cluster]
        self.environment = {
            "CAIRN_ENDPOINTS": ",".join(addresses),
            "TABLE": str(Path(__file__).resolve().with_name("table.json")),
            "BALANCER": self.balancer.address,
            "SECURED_NODE": secured.address,
            "UNCERTIFIED_ADDRESS": LossyProxy(secured, self.first.host).address,
            "CREDENTIALS": f"{secured.folder}/",
            "LOSSY_PROXY": LossyProxy(self.first).address,
            "OVERLOADED_NODE": OverloadedNode(self.second, stack).address,
            "CLOSED_PORT": f"127.0.0.1:{closed_port.getsockname()[1]}",
        }
        # The clients must ignore a proxy for the web.
        self.environment["http_proxy"] = f"http://{self.environment['CLOSED_PORT']}"
        self.environment["no_proxy"] = ""
        self.store = stack.enter_context(cairn_client.connect(addresses[::-1], timeout=120))

    def play(self, scenario):
        self.store.clear_all()
        if scenario in OF_THE_MANUAL:
            OF_THE_MANUAL[scenario](self)
            return
        script, arguments, installations = "scenarios", [scenario], self.installations
        if scenario in OF_THE_STORES:
            script, arguments = "stores/main", OF_THE_STORES[scenario]
            installations = [each for each in installations if each.folder.name == "node-new"]
        with contextlib.ExitStack() as stack:
            self.programs = [
                stack.enter_context(Program(each, script, arguments, self.environment))
                for each in installations
            ]
            while not (asked := {program.line() for program in self.programs}) <= {None}:
                assert len(asked) == 1, f"the programs disagree: {asked}"
                answer = getattr(self, asked.pop())()
                for program in self.programs:
                    program.answer(answer)
        self.faults.close()  # the programs had to exit without that

    def meet(self):
        return len(self.programs)

    def lead_on_first_node(self):
        """Clients call the first node, so its failure takes their endpoint and their leaders."""
        if self.first.process.poll() is not None:
            self.first.start()
            self.first.wait()
        self.second.insist("cluster", "transfer", "--to=1")

    def kill_first_node(self):
        self.first.kill()

    def pause_first_node(self):
        self.first.process.send_signal(signal.SIGSTOP)
        self.faults.callback(self.first.process.send_signal, signal.SIGCONT)

    def balance_to_first_node(self):
        self.lead_on_first_node()
        self.balancer.await_health(self.first, True)
        self.balancer.send_only_to([self.first])

    def cut_off_first_node(self):
        """Returns when the balancer sends new connections only to the other nodes."""
        self.balancer.send_only_to(self.cluster)
        self.faults.enter_context(nodes.cut_off(self.first, self.cluster))
        self.balancer.await_health(self.first, False)

    def await_health(self):
        """Starts the nodes that are down, and waits until any node may fail again."""
        for node in self.cluster:
            if node.process.poll() is not None:
                node.start()
        for node in self.cluster:
            nodes.wait_until(node.is_ready, "a ready node")
            self.balancer.await_health(node, True)

    def split_counters(self):
        self.second.insist("cluster", "split", "counters/2")

    def split_sessions(self):
        self.second.insist("cluster", "split", "sessions/8")

    def take_locks_from_paused_holders(self):
        for program in self.programs:
            program.process.send_signal(signal.SIGSTOP)
        for prefix in self.prefixes:
            with self.store.lock(prefix + "lock", ttl=120, wait=120) as lock:
                self.store.put(prefix + "token", str(lock.token))
        for program in self.programs:
            program.process.send_signal(signal.SIGCONT)

    def lock_in_java(self):
        self.first.insist("increment", "shared/count", "100")
        self.java = self.first.command("lock", "shared/lock", "--ttl=5m", "--", "cat")
        self.stack.callback(self.java.stdin.close)
        self.stack.callback(self.java.kill)
        nodes.wait_until(lambda: self.store.exists("shared/lock"), "the lock of `cairn lock`")

    def list_locks_in_java(self):
        output = self.first.insist("locks", "--output=json")
        locks = [json.loads(line) for line in output.splitlines() if line.startswith("{")]
        return "".join(f"{lock['key']}:{lock['pid']};" for lock in locks if lock["since"])

    def unlock_in_java(self):
        self.java.stdin.close()


def main():
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    cairn, *words = sys.argv[1:]
    pairs = [word.split("=") for word in words if "=" in word]
    installations = [Installation(Path(folder), interpreter) for folder, interpreter in pairs]
    with contextlib.ExitStack() as stack:
        stage = Stage(cairn, installations, stack)
        named = [word for word in words if "=" not in word]
        for scenario in SCENARIOS + LONG_SCENARIOS if named == ["all"] else named or SCENARIOS:
            began = time.monotonic()
            try:
                stage.play(scenario)
            except Exception:
                for node in stage.cluster:
                    print(f"---- {node.folder.name}\n{(node.folder / 'log').read_text()[-1500:]}")
                print(f"Failed: the scenario {scenario}", flush=True)
                raise
            print(f"Passed: the scenario {scenario} ({time.monotonic() - began:.1f} s)", flush=True)


if __name__ == "__main__":
    main()
