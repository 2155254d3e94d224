"""Measures each installation against a bare stub, on a standalone node. Arguments as for run.py."""

import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from nodes import Node
from programs import Installation, Program


def measure(installation, node, protos):
    if installation.suffix == ".py":
        plugin = f"--plugin=protoc-gen-grpc={shutil.which('grpc_python_plugin')}"
        protoc = ["protoc", f"-I{protos}", plugin, "--python_out=.", "--grpc_out=."]
        subprocess.run([*protoc, *protos.glob("cairn/v1/*")], cwd=installation.folder, check=True)
    with Program(installation, "rate", [protos], {"CAIRN_ENDPOINTS": node.address}) as program:
        for line in iter(program.line, None):
            print(program.name, line, flush=True)


with tempfile.TemporaryDirectory() as work:
    cairn = Path(sys.argv[1])
    node = Node(cairn, Path(work, "node"))
    node.start()
    try:
        node.wait()
        for folder, interpreter in (word.split("=") for word in sys.argv[2:]):
            if not Path(folder).name.startswith("asyncio"):  # rate.py has both interfaces
                measure(Installation(Path(folder), interpreter), node, cairn.parents[1] / "proto")
    finally:
        node.kill()
