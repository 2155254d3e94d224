"""Runs the examples of the manual."""

import contextlib
import http.client
import re
import shutil
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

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
    """All applications share sessions, settings and counters, and lose their node under load."""
    stage.store.put("settings/limit", "1000000")
    stage.lead_on_first_node()
    with contextlib.ExitStack() as stack:
        ports = []
        for installation in stage.installations:
            shutil.copy(ROOT / f"docs/examples/web/app{installation.suffix}", installation.folder)
            program = stack.enter_context(Program(installation, "app", ["0"], stage.environment))
            ports.append(int(program.line().split()[-1]))
        assert {request(port, "GET", "/", "unknown")[0] for port in ports} == {401}
        session = request(ports[0], "POST", "/login/ada")[1]
        counts = visit_while(stage.kill_first_node, ports, session)
        assert sorted(counts) == list(range(1, len(counts) + 1))
        stage.store.put("settings/limit", "0")
        wait_until(
            lambda: {request(port, "GET", "/", session)[0] for port in ports} == {429},
            "the new limit",
        )


def visit_while(fault, ports, session):
    counts = []
    stop = threading.Event()

    def visit(port):
        while not stop.is_set():
            status, text = request(port, "GET", "/", session)
            assert status == 200, (status, text)
            counts.append(int(text.split()[-1]))

    def await_visits():
        goal = len(counts) + 100
        wait_until(lambda: len(counts) > goal or any(it.done() for it in visitors), "visits")

    with ThreadPoolExecutor(4 * len(ports)) as pool:
        visitors = [pool.submit(visit, port) for port in ports * 4]
        try:
            await_visits()
            fault()
            await_visits()
        finally:
            stop.set()
    for visitor in visitors:
        visitor.result()
    return counts


def request(port, method, path, session=""):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, PATIENCE_SECONDS)) as web:
        web.request(method, path, headers={"X-Session": session})
        response = web.getresponse()
        return response.status, response.read().decode().strip()
