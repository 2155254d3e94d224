"""A web application with sessions, a rate limit and watched settings. See docs/use/python.md.

python app.py 8080
curl -H "X-Session: $(curl -s -X POST localhost:8080/login/ada)" localhost:8080
cairn put settings/limit 3
"""

import secrets
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from cairn_client import CairnError, connect

store = connect(timeout=60)
settings: dict[str, str] = {}


def load_settings() -> None:
    global settings
    settings = {entry.key: entry.value for entry in store.scan("settings/")}


def follow_settings() -> None:
    while True:
        try:
            with store.watch("settings/") as watch:
                load_settings()  # after the watch has begun, so that no change is missed
                for _ in watch:
                    load_settings()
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


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        try:
            status, text = respond(self.command, self.path, self.headers.get("X-Session", ""))
        except CairnError as error:
            status, text = 503, error.reason
        self.send_response_only(status)
        self.send_header("Content-Type", "text/plain")
        self.end_headers()
        self.wfile.write(f"{text}\n".encode())

    do_POST = do_GET


class Server(ThreadingHTTPServer):
    request_queue_size = 128  # the default of 5 resets connections in a burst


load_settings()
threading.Thread(target=follow_settings, daemon=True).start()
server = Server(("127.0.0.1", int(sys.argv[1])), Handler)
print("Listening on port", server.server_port)
server.serve_forever()
