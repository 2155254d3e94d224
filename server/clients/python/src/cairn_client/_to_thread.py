"""Tells a blocking call that no code can get its result, because an asyncio task was cancelled.

asyncio does not tell a pool's thread, so this reads the stack and private attributes of futures.
If a version of Python lacks one of them, the call merely learns of no cancellation.
"""

import asyncio
import contextlib
import dis
import sys
import threading
from collections.abc import Callable
from concurrent.futures import Future
from types import FrameType
from typing import Any

_LOOP_TURN_SECONDS = 1.0


class Recipient:
    """The asyncio future, if any, that is the only way to the result of a pool's job."""

    def __init__(self, caller: FrameType | None) -> None:
        self._item = _work_item_that_returns(caller)
        self._unshared = object()

    def is_cancelled(self) -> bool:
        future = self._future()
        return future is not None and future.cancelled() and self._is_alone(future)

    def on_cancellation(self, action: Callable[[], object]) -> None:
        """Runs the action unless the result arrives. Call this before returning the result."""
        future = self._future()
        if future is None:
            return
        loop = future.get_loop()
        with contextlib.suppress(RuntimeError):  # the loop is closed
            if not self._is_alone(future):  # asyncio lets go of the job in the loop's next turn
                turned = threading.Event()
                loop.call_soon_threadsafe(turned.set)
                turned.wait(_LOOP_TURN_SECONDS)
                if not self._is_alone(future):
                    return
            if future.cancelled():  # its loop may never run again, and must not keep the result
                self._item.future._done_callbacks.clear()
                action()
            else:
                loop.call_soon_threadsafe(_observe, future, action)

    def _future(self) -> asyncio.Future[Any] | None:
        """Looks each time, because a job can begin before asyncio has attached its future."""
        for callback in getattr(self._item.future, "_done_callbacks", ()) if self._item else ():
            if getattr(callback, "__module__", None) == "asyncio.futures":
                for cell in getattr(callback, "__closure__", None) or ():
                    if asyncio.isfuture(cell.cell_contents):
                        return cell.cell_contents
        return None

    def _is_alone(self, future: asyncio.Future[Any]) -> bool:
        """A program that has kept the job, as from `submit`, can get its result at any time.

        Besides the pool, only asyncio may refer to the job, as it does while its future is pending.
        """
        others = sys.getrefcount(self._item.future) - sys.getrefcount(self._unshared)
        return others <= (0 if future.done() else 1) and len(self._item.future._done_callbacks) == 1


def _work_item_that_returns(frame: FrameType | None) -> Any:
    """Returns the pool's work item, if all functions up to it only return what they have called."""
    while frame:
        if frame.f_globals.get("__name__") == "concurrent.futures.thread":
            if isinstance(getattr(item := frame.f_locals.get("self"), "future", None), Future):
                return item
        elif not _returns_next(frame):
            break
        frame = frame.f_back
    return None


def _returns_next(frame: FrameType) -> bool:
    later = frame.f_code.co_code[frame.f_lasti + 2 :: 2]  # an opcode and its argument are two bytes
    opcodes = (dis.opname[opcode] for opcode in later)
    return next((name for name in opcodes if name != "CACHE"), None) == "RETURN_VALUE"


def _observe(future: asyncio.Future[Any], action: Callable[[], object]) -> None:
    """A task that is cancelled after its future is done drops the result when it wakes up.

    Only a callback that runs just before the task can see that, so the others move behind it.
    """
    others = list(getattr(future, "_callbacks", None) or ())
    owners = [getattr(callback, "__self__", None) for callback, _ in others]
    tasks = [owner for owner in owners if isinstance(owner, asyncio.Task)]

    def check(_: object) -> None:
        if future.cancelled() or (len(tasks) == 1 and getattr(tasks[0], "_must_cancel", False)):
            action()

    future.add_done_callback(check)
    for callback, context in others:
        future.remove_done_callback(callback)
        future.add_done_callback(callback, context=context)
