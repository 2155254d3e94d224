"""Runs the requests of one call side by side."""

import math
from collections import deque
from collections.abc import Awaitable, Callable

from ._runtime import Item, Mailbox, Runtime


async def in_parallel(
    runtime: Runtime,
    name: str,
    width: int,
    jobs: list[Item],
    run: Callable[[Item], Awaitable[None]],
) -> None:
    """Runs each job, in the caller or in a helper, and at most `width` at a time.

    It waits for the jobs and not for its helpers, which the program may cancel at any time, even
    before they start.
    """
    if len(jobs) == 1:
        await run(jobs[0])
        return
    queue = deque(jobs)
    ended: Mailbox[bool] = runtime.mailbox()

    async def work() -> None:
        while (job := _pop(queue)) is not None:
            try:
                await run(job)
            finally:
                ended.put(True)

    helpers = []
    try:
        for _ in range(min(len(jobs), width) - 1):
            working = work()
            try:
                helpers.append(runtime.spawn(name, working))
            except RuntimeError:
                working.close()
                break
        await work()
        for _ in jobs:
            await ended.get(math.inf)
    finally:
        queue.clear()
        for cancel in helpers:
            cancel()


def _pop(queue: deque[Item]) -> Item | None:
    try:
        return queue.popleft()
    except IndexError:
        return None
