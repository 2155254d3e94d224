"""A WSGI application with sessions, a rate limit and watched settings. See docs/use/python.md.

gunicorn --preload --workers 2 --threads 8 --bind localhost:8080 app    # or: python app.py 8080
curl -H "X-Session: $(curl -s -X POST localhost:8080/login/ada)" localhost:8080
cairn put settings/limit 3
"""

import secrets
import socketserver
import sys
import threading
import time
from collections.abc import Callable
from http import HTTPStatus
from typing import Any
from wsgiref.simple_server import WSGIRequestHandler, WSGIServer, make_server

from cairn_client import CairnError, Client, connect


def read_settings(client: Client[str]) -> dict[str, str]:
    return {entry.key: entry.value for entry in client.scan("settings/")}


with connect(timeout=60) as at_start:  # closed before the server forks its workers
    settings = read_settings(at_start)

store = connect(timeout=60)  # each worker connects with its first call
following = threading.Lock()


def follow_settings() -> None:
    global settings
    while True:
        try:
            with store.watch("settings/") as watch:
                settings = read_settings(store)  # after the watch has begun, to miss no change
                for _ in watch:
                    settings = read_settings(store)
        except CairnError as error:
            print(f"The settings may be stale: {error}", file=sys.stderr)
            time.sleep(1)


def respond(method: str, path: str, session: str) -> tuple[int, str]:
    if method == "POST" and path.startswith("/login/"):  # a real application checks a password
        session = secrets.token_hex()
        store.put(f"sessions/{session}", path.removeprefix("/login/"), ttl=1800)
        return 200, session
    user = store.get(f"sessions/{session}")
    if user is None:
        return 401, "Log in first."
    if store.increment(f"rates/{user}", ttl=60) > int(settings.get("settings/limit", 100)):
        return 429, "Too many requests in one minute."
    store.set_expiry(f"sessions/{session}", 1800)
    return 200, f"Hello {user}, this is visit {store.increment(f'visits/{user}')}"


def application(request: dict[str, Any], start_response: Callable[..., Any]) -> list[bytes]:
    if following.acquire(blocking=False):  # once in each worker, because a fork copies no threads
        threading.Thread(target=follow_settings, daemon=True).start()
    try:
        session = request.get("HTTP_X_SESSION", "")
        status, text = respond(request["REQUEST_METHOD"], request["PATH_INFO"], session)
    except CairnError as error:
        status, text = 503, error.reason
    start_response(f"{status} {HTTPStatus(status).phrase}", [("Content-Type", "text/plain")])
    return [f"{text}\n".encode()]


class Server(socketserver.ThreadingMixIn, WSGIServer):
    daemon_threads = True
    request_queue_size = 128  # the default of 5 resets connections in a burst


class QuietHandler(WSGIRequestHandler):
    def log_message(self, *message: Any) -> None:
        pass


if __name__ == "__main__":
    server = make_server("127.0.0.1", int(sys.argv[1]), application, Server, QuietHandler)
    print("Listening on port", server.server_port)
    server.serve_forever()
