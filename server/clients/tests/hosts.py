"""Runs the web applications of the manual in the servers that programs use."""

import contextlib
import shutil
import socket
import subprocess
import tempfile
from pathlib import Path

from nodes import ENVIRONMENT, PATIENCE_SECONDS, free_ports, own_host, wait_until
from programs import Program

EXAMPLES = Path(__file__).resolve().parents[3] / "docs/examples/web"
GUNICORN = "{python} -m gunicorn --log-level warning --bind {host}:{port} app"
THREADS = f"{GUNICORN} --preload --workers 2 --threads 8"
GEVENT = f"{GUNICORN} --worker-class gevent"
UVICORN = "{python} -m uvicorn --log-level warning --host {host} --port {port} asgi:app"
UWSGI = (
    "uwsgi --plugin python3 --http-socket {host}:{port} --module app --master --processes 2"
    " --threads 8 --die-on-term --disable-logging"
)


def servers(installation, is_long):
    """Returns the commands for an installation. None stands for the application's own server."""
    if installation.suffix == ".mjs":
        return [None]
    if installation.folder.name.startswith("asyncio"):
        return [UVICORN]
    if installation.interpreter == "/usr/bin/python3":
        return [None, UWSGI] if is_long else [None]
    return [THREADS, GEVENT, f"{GEVENT} --preload"] if is_long else [THREADS, GEVENT]


def start(installation, command, environment, stack):
    """Returns a function that waits for the server, and returns its host and port."""
    for example in EXAMPLES.glob(f"*{installation.suffix}"):
        if not (installation.folder / example.name).exists():  # a bundle brings its own
            shutil.copy(example, installation.folder)
    if command is None:
        program = stack.enter_context(Program(installation, "app", ["0"], environment))
        return lambda: ("127.0.0.1", int(program.line().split()[-1]))
    host = own_host()
    port = free_ports(host, 1)[0]
    home = stack.enter_context(tempfile.TemporaryDirectory())  # for Gunicorn's control socket
    process = subprocess.Popen(
        command.format(python=installation.interpreter, host=host, port=port).split(),
        cwd=installation.folder,
        env=ENVIRONMENT | environment | {"HOME": home, "XDG_RUNTIME_DIR": home},
        stdin=subprocess.DEVNULL,
    )
    stack.callback(process.kill)
    stack.callback(process.wait, PATIENCE_SECONDS)
    stack.callback(process.terminate)

    def listens():
        assert process.poll() is None, f"{command} has failed"
        with contextlib.suppress(OSError), socket.create_connection((host, port)):
            return True
        return False

    return lambda: wait_until(listens, command) or (host, port)
