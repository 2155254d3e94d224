"""Runs the examples of the manual."""

import contextlib
import http.client
import re
import threading
import time
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path

import grpc
from cairn_client import _wire as wire

import hosts
import nodes
from nodes import PATIENCE_SECONDS, wait_until
from programs import Program

ROOT = Path(__file__).resolve().parents[3]
PAGES = {".py": ("python", "docs/use/python.md"), ".mjs": ("js", "docs/use/nodejs.md")}
EVENTUAL = 2  # CONSISTENCY_EVENTUAL


def samples(stage):
    """A page's blocks run as one program, which must print what their "prints" comments say."""
    for installation in stage.installations:
        if installation.folder.name.startswith("asyncio"):
            continue  # the samples choose their interface themselves
        language, manual = PAGES[installation.suffix]
        for page in ("README.md", manual):
            blocks = re.findall(
                rf"^```{language}\n(.*?)^```", (ROOT / page).read_text(), re.M | re.S
            )
            code = "\n".join(blocks)
            (installation.folder / f"sample{installation.suffix}").write_text(code)
            stage.store.clear_all()
            with Program(installation, "sample", [], stage.environment) as program:
                printed = list(iter(program.line, None))
            assert printed and printed == re.findall(r"(?:#|//) prints (.*)", code), (page, printed)


def fallback_without_quorum(stage):
    """A plain stub that the last node has sent away gets back to it, for an EVENTUAL read."""
    options = [("grpc.use_local_subchannel_pool", 1), ("grpc.enable_http_proxy", 0)]
    stage.balancer.await_health(stage.second, True)
    stage.balancer.send_only_to([stage.second])
    with grpc.insecure_channel(stage.balancer.address, options) as channel:
        get = channel.unary_unary("/cairn.v1.Kv/Get", wire.GetRequest.SerializeToString)
        get(wire.GetRequest(key=b"a"), timeout=PATIENCE_SECONDS)
        stage.balancer.send_only_to(stage.cluster)
        states = []
        channel.subscribe(states.append)
        for node in stage.cluster:
            if node is not stage.second:
                node.kill()
        wait_until(lambda: grpc.ChannelConnectivity.IDLE in states, "GOAWAY")
        channel.unsubscribe(states.append)
        stage.balancer.await_health(stage.second, False)
        get(wire.GetRequest(key=b"a", consistency=EVENTUAL), timeout=PATIENCE_SECONDS)
    stage.await_health()


def web_applications(stage):
    """The applications lose their node under load. Those in a real server use the balancer."""

    def faults(await_visits):
        stage.balancer.send_only_to(stage.cluster)
        stage.kill_first_node()

    stage.balance_to_first_node()
    serve_through(stage, faults, is_long=False)


def web_applications_through_all_faults(stage):
    """Behind the balancer, one node after the other is killed, cut off, and restarted."""

    def cut_off(node):
        stage.faults.enter_context(nodes.cut_off(node, stage.cluster))

    def faults(await_visits):
        for fault in (nodes.Node.kill, cut_off, nodes.Node.stop):
            for node in stage.cluster:
                fault(node)
                stage.balancer.await_health(node, False)
                began = time.monotonic()
                await_visits()
                seconds = time.monotonic() - began
                print(f"{fault.__name__} {node.folder.name}: all visitors go on in {seconds:.1f} s")
                stage.faults.close()
                stage.await_health()

    stage.await_health()
    serve_through(stage, faults, is_long=True)


def serve_through(stage, faults, is_long):
    """All applications share sessions, settings and counters. No request may fail."""
    stage.store.put("settings/limit", "1000000")
    balanced = stage.environment | {"CAIRN_ENDPOINTS": stage.balancer.address}
    with contextlib.ExitStack() as stack:
        starting = [
            hosts.start(each, server, balanced if server or is_long else stage.environment, stack)
            for each in stage.installations
            for server in hosts.servers(each, is_long)
        ]
        servers = [await_start() for await_start in starting]
        assert {request(server, "GET", "/", "unknown")[0] for server in servers} == {401}
        session = request(servers[0], "POST", "/login/ada")[1]
        counts = visit_while(faults, servers, session)
        assert sorted(counts) == list(range(1, len(counts) + 1))
        stage.store.put("settings/limit", "0")
        wait_until(
            lambda: {request(server, "GET", "/", session)[0] for server in servers} == {429},
            "the new limit",
        )


def visit_while(faults, servers, session):
    counts = [[] for _ in servers * 4]
    stop = threading.Event()

    def visit(server, own):
        while not stop.is_set():
            status, text = request(server, "GET", "/", session)
            assert status == 200, (status, text)
            own.append(int(text.split()[-1]))

    def await_visits():
        """Every visitor must get on, so that none can wait for the end of a fault."""
        goals = [(own, len(own) + 7) for own in counts]
        wait_until(
            lambda: all(len(own) >= goal for own, goal in goals) or any(map(Future.done, visitors)),
            "visits",
        )

    with ThreadPoolExecutor(len(counts)) as pool:
        visitors = [pool.submit(visit, *pair) for pair in zip(servers * 4, counts, strict=True)]
        try:
            await_visits()
            faults(await_visits)
            await_visits()
        finally:
            stop.set()
    for visitor in visitors:
        visitor.result()
    return [count for own in counts for count in own]


def request(server, method, path, session=""):
    with contextlib.closing(http.client.HTTPConnection(*server, PATIENCE_SECONDS)) as web:
        web.request(method, path, headers={"X-Session": session})
        response = web.getresponse()
        return response.status, response.read().decode().strip()
