"""Runs the examples of the manual."""

import contextlib
import http.client
import re
import shutil
import threading
import time
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path

import nodes
from nodes import PATIENCE_SECONDS, wait_until
from programs import Program

ROOT = Path(__file__).resolve().parents[3]
PAGES = {".py": ("python", "docs/use/python.md"), ".mjs": ("js", "docs/use/nodejs.md")}


def samples(stage):
    """A page's blocks run as one program, which must print what their "prints" comments say."""
    for installation in stage.installations:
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


def web_applications(stage):
    """The applications lose their node under load."""
    stage.lead_on_first_node()
    serve_through(stage, stage.environment, lambda await_visits: stage.kill_first_node())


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
    serve_through(stage, stage.environment | {"CAIRN_ENDPOINTS": stage.balancer.address}, faults)


def serve_through(stage, environment, faults):
    """All applications share sessions, settings and counters. No request may fail."""
    stage.store.put("settings/limit", "1000000")
    with contextlib.ExitStack() as stack:
        ports = []
        for installation in stage.installations:
            app = f"app{installation.suffix}"
            if not (installation.folder / app).exists():  # a bundle brings its own
                shutil.copy(ROOT / "docs/examples/web" / app, installation.folder)
            program = stack.enter_context(Program(installation, "app", ["0"], environment))
            ports.append(int(program.line().split()[-1]))
        assert {request(port, "GET", "/", "unknown")[0] for port in ports} == {401}
        session = request(ports[0], "POST", "/login/ada")[1]
        counts = visit_while(faults, ports, session)
        assert sorted(counts) == list(range(1, len(counts) + 1))
        stage.store.put("settings/limit", "0")
        wait_until(
            lambda: {request(port, "GET", "/", session)[0] for port in ports} == {429},
            "the new limit",
        )


def visit_while(faults, ports, session):
    counts = [[] for _ in ports * 4]
    stop = threading.Event()

    def visit(port, own):
        while not stop.is_set():
            status, text = request(port, "GET", "/", session)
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
        visitors = [pool.submit(visit, *pair) for pair in zip(ports * 4, counts, strict=True)]
        try:
            await_visits()
            faults(await_visits)
            await_visits()
        finally:
            stop.set()
    for visitor in visitors:
        visitor.result()
    return [count for own in counts for count in own]


def request(port, method, path, session=""):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, PATIENCE_SECONDS)) as web:
        web.request(method, path, headers={"X-Session": session})
        response = web.getresponse()
        return response.status, response.read().decode().strip()
