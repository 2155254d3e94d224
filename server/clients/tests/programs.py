"""Runs a program with each installation of the clients."""

import queue
import subprocess
import threading
from pathlib import Path
from typing import NamedTuple

from nodes import ENVIRONMENT, PATIENCE_SECONDS


class Installation(NamedTuple):
    """A folder outside the checkout, in which a client is installed for an interpreter."""

    folder: Path
    interpreter: str

    @property
    def suffix(self):
        return ".mjs" if self.interpreter.endswith("node") else ".py"


class Program:
    def __init__(self, installation, script, arguments, environment):
        self.name = installation.folder.name
        self.process = subprocess.Popen(
            [installation.interpreter, script + installation.suffix, *arguments],
            cwd=installation.folder,
            env=ENVIRONMENT | environment | {"PREFIX": f"{self.name}/", "PYTHONUNBUFFERED": "1"},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
        )
        self._lines = queue.SimpleQueue()
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self):
        for line in self.process.stdout:
            self._lines.put(line.strip())
        self._lines.put(None)

    def line(self):
        """Returns the next line of output, or None once the program has exited cleanly."""
        try:
            line = self._lines.get(timeout=PATIENCE_SECONDS)
        except queue.Empty:
            raise AssertionError(f"{self.name} hangs") from None
        if line is None:
            assert self.process.wait(PATIENCE_SECONDS) == 0, f"{self.name} has failed"
        return line

    def answer(self, text):
        print(text, file=self.process.stdin, flush=True)

    def __enter__(self):
        return self

    def __exit__(self, *exception):
        self.process.kill()
        self.process.wait()
