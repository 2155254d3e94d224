"""Knows whether this process can use gRPC, which hangs if it was running during a fork."""

import contextlib
import gc
import os
import sys
import time
import weakref
from pathlib import Path

import grpc

_SHUTDOWN_SECONDS = 5.0
_GRPC_THREADS = ("grpc_", "event_engine", "lifeguard", "timer_manager", "default-exec", "resolver-")
# Older versions keep their epoll instance after they shut down. Forked workers would share it, get
# pointers into each other's memory from it, and crash.
_CLOSES_EPOLL_FROM = (1, 80)

_process: int | None = None  # in which gRPC may be running
_clients: weakref.WeakSet[object] = weakref.WeakSet()  # those that have connected and are open
_may_stop = False


def is_forked() -> bool:
    """Returns True in a process that has inherited gRPC's state without gRPC's threads."""
    return _process is not None and _process != os.getpid()


def require_usable() -> None:
    if is_forked():
        raise RuntimeError(
            "This process was forked while its parent was using gRPC, which gRPC does not support."
            " Close all clients before the fork, or make the first call after it."
        )


def on_connect(client: object) -> None:
    global _process, _may_stop
    if tuple(map(int, grpc.__version__.split(".")[:2])) < _CLOSES_EPOLL_FROM:
        os.environ.setdefault("GRPC_POLL_STRATEGY", "poll")
    _clients.add(client)
    _process, _may_stop = os.getpid(), True


def on_close(client: object) -> None:
    _clients.discard(client)
    uwsgi = sys.modules.get("uwsgi")
    if uwsgi and uwsgi.worker_id() == 0:  # it forks without Python's hooks
        _await_shutdown()


def _await_shutdown() -> None:
    """gRPC stops up to a second after its last channel is closed. Only a fork has to wait."""
    global _process, _may_stop
    if _clients or not _may_stop or is_forked():
        return
    _may_stop = False  # if another library keeps gRPC running, later forks need not wait
    gc.collect()
    deadline = time.monotonic() + _SHUTDOWN_SECONDS
    while (runs := _runs_grpc()) is not False and time.monotonic() < deadline:
        time.sleep(0.01)
    if not runs and not _may_stop:
        _process = None


def _runs_grpc() -> bool | None:
    """Returns None on a system that does not list the threads."""
    names = []
    for file in Path("/proc/self/task").glob("*/comm"):
        with contextlib.suppress(OSError):  # the thread has ended
            names.append(file.read_text("latin-1"))
    return any(name.startswith(_GRPC_THREADS) for name in names) if names else None


if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_await_shutdown)
