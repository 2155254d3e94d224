"""A TCP proxy that loses the response to a chosen request."""

import contextlib
import socket
import threading

MARK = b"lose-the-response"


class LossyProxy:
    """Once a client has sent MARK, it receives nothing more on that connection."""

    def __init__(self, node, host="127.0.0.1"):
        self._target = (node.host, node.port)
        self._listener = socket.create_server((host, 0))
        self.address = f"{host}:{self._listener.getsockname()[1]}"
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self):
        while True:
            client = self._listener.accept()[0]
            node = socket.create_connection(self._target)
            deaf = threading.Event()
            for ends in ((client, node, deaf, True), (node, client, deaf, False)):
                threading.Thread(target=self._copy, args=ends, daemon=True).start()

    @staticmethod
    def _copy(source, target, deaf, to_node):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                if to_node and MARK in data:
                    deaf.set()
                if to_node or not deaf.is_set():
                    target.sendall(data)
            target.shutdown(socket.SHUT_WR)
