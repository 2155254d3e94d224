"""The application of app.py, with FastAPI and asyncio. See docs/use/python.md.

uvicorn --port 8080 asgi:app
"""

import asyncio
import secrets
import sys
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Annotated

from cairn_client.aio import CairnError, connect
from fastapi import FastAPI, Header, Request
from fastapi.responses import PlainTextResponse

store = connect(timeout=60)
settings: dict[str, str] = {}


async def load_settings() -> None:
    global settings
    settings = {entry.key: entry.value async for entry in store.scan("settings/")}


async def follow_settings() -> None:
    while True:
        try:
            async with store.watch("settings/") as watch:
                await load_settings()  # after the watch has begun, to miss no change
                async for _ in watch:
                    await load_settings()
        except CairnError as error:
            print(f"The settings may be stale: {error}", file=sys.stderr)
            await asyncio.sleep(1)


@asynccontextmanager
async def lifespan(app: FastAPI) -> AsyncIterator[None]:
    async with store:
        await load_settings()
        follower = asyncio.create_task(follow_settings())
        yield
        follower.cancel()


app = FastAPI(lifespan=lifespan)


@app.exception_handler(CairnError)
async def unavailable(request: Request, error: CairnError) -> PlainTextResponse:
    return PlainTextResponse(f"{error.reason}\n", 503)


@app.post("/login/{user}")
async def login(user: str) -> PlainTextResponse:  # a real application checks a password
    session = secrets.token_hex()
    await store.put(f"sessions/{session}", user, ttl=1800)
    return PlainTextResponse(f"{session}\n")


@app.get("/")
async def visit(x_session: Annotated[str, Header()] = "") -> PlainTextResponse:
    user = await store.get(f"sessions/{x_session}")
    if user is None:
        return PlainTextResponse("Log in first.\n", 401)
    if await store.increment(f"rates/{user}", ttl=60) > int(settings.get("settings/limit", 100)):
        return PlainTextResponse("Too many requests in one minute.\n", 429)
    await store.set_expiry(f"sessions/{x_session}", 1800)
    visits = await store.increment(f"visits/{user}")
    return PlainTextResponse(f"Hello {user}, this is visit {visits}\n")
