"""Lists the unfinished work that a transaction's function may have started.

Python has no public list of timers or of a pool's jobs, so this reads private attributes. If a
version of Python or an event loop lacks one of them, that kind of work is not listed.
"""

import asyncio
import gc
import sys
import threading
from collections.abc import Iterator
from concurrent.futures import thread as pools
from contextvars import Context, ContextVar
from queue import SimpleQueue
from types import FrameType
from typing import Any

_JOB = getattr(pools, "_WorkItem", None)
_STARTER: "ContextVar[Background | None]" = ContextVar("cairn_transaction", default=None)


class Background:
    """Wraps the call of a function, to tell its tasks, timers and threads from older ones."""

    def __enter__(self) -> None:
        self._older_threads = threading.enumerate()
        self._outer = _STARTER.get()
        _STARTER.set(self)

    def __exit__(self, *exception: object) -> None:
        _STARTER.set(self._outer)

    def unfinished(self) -> list[object]:
        threads = threading.enumerate()
        new_threads = set(threads).difference(self._older_threads)
        return [*self._tasks_and_timers(), *map(vars, new_threads), *_jobs(threads)]

    def _tasks_and_timers(self) -> Iterator[object]:
        try:
            loop = asyncio.get_running_loop()
        except RuntimeError:
            return
        yield from (task.get_coro() for task in asyncio.all_tasks() if self._has_started(task))
        for timer in (*getattr(loop, "_scheduled", ()), *getattr(loop, "_ready", ())):
            if self._has_started(timer):  # a cancelled timer has dropped its callback
                yield timer

    def _has_started(self, work: object) -> bool:
        """Work inherits the context of its creator. `get_context` would need Python 3.12."""
        contexts = (each for each in gc.get_referents(work) if type(each) is Context)
        return any(context.get(_STARTER) is self for context in contexts)


def _jobs(threads: list[threading.Thread]) -> list[object]:
    """Returns the unfinished jobs of all thread pools, except the one that is calling."""
    arguments = (each for thread in threads for each in getattr(thread, "_args", None) or ())
    queued = gc.get_referents(*{each for each in arguments if type(each) is SimpleQueue})
    young = gc.get_objects(0)  # a job that is being handed to its thread is in no queue or stack
    running = {ident: _job_of(frame) for ident, frame in sys._current_frames().items()}
    own = running.get(threading.get_ident())
    jobs = {each for each in (*queued, *young, *running.values()) if type(each) is _JOB} - {own}
    return [job for job in jobs if hasattr(job, "future") and not job.future.done()]


def _job_of(frame: FrameType | None) -> Any:
    job = None
    while frame:
        if frame.f_globals is vars(pools) and frame.f_code.co_name == "run":
            job = frame.f_locals.get("self")
        frame = frame.f_back
    return job
