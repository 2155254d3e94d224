"""Prints the public interface of the Python client. A new option only adds a line."""

import ast
import re
from collections.abc import Iterator
from pathlib import Path

PACKAGE = Path(__file__).resolve().parent.parent / "python/src/cairn_client"
ALIASES = {
    "ChangeType",
    "Data",
    "Duration",
    "Key",
    "Outcome",
    "ReadLevel",
    "ScanLevel",
    "WriteLevel",
}
PROTOCOLS = {"__enter__", "__exit__", "__iter__", "__next__"}
PROTOCOLS |= {"__aenter__", "__aexit__", "__aiter__", "__anext__"}
FUNCTIONS = (ast.FunctionDef, ast.AsyncFunctionDef)


def text(node: ast.AST | None) -> str:
    return ast.unparse(node) if node else "required"


def promises(node: ast.stmt, owner: str = "") -> Iterator[str]:
    if isinstance(node, ast.ClassDef):
        for member in node.body:
            yield from promises(member, f"{owner}{node.name}.")
    elif isinstance(node, ast.AnnAssign) and not text(node.target).startswith("_"):
        yield f"{owner}{text(node.target)}: {text(node.annotation)}"
    elif isinstance(node, FUNCTIONS) and (node.name in PROTOCOLS or node.name[0] != "_"):
        positional = ast.arguments([], node.args.args, None, [], [], None, node.args.defaults)
        call = "" if "property" in map(text, node.decorator_list) else f"({text(positional)})"
        awaited = "async " if isinstance(node, ast.AsyncFunctionDef) else ""
        yield f"{owner}{node.name}{call}: {awaited}{text(node.returns)}"
        for option, default in zip(node.args.kwonlyargs, node.args.kw_defaults, strict=True):
            yield f"{owner}{node.name} option {text(option)} = {text(default)}"


def exports(index: str, owner: str) -> dict[tuple[str | None, str], str]:
    imports = ast.parse((PACKAGE / index).read_text()).body
    return {
        (node.module, each.name): owner
        for node in imports
        if isinstance(node, ast.ImportFrom)
        for each in node.names
    }


def main() -> None:
    owners = exports("aio.py", "aio.") | exports("__init__.py", "")
    for file in sorted(PACKAGE.glob("*.py")):
        for node in ast.parse(file.read_text()).body:
            if (name := (file.stem, getattr(node, "name", ""))) in owners:
                print(*dict.fromkeys(promises(node, owners[name])), sep="\n")
            elif isinstance(node, ast.Assign) and text(node.targets[0]) in ALIASES:
                for choice in re.split(
                    r", | \| ", text(node.value).removeprefix("Literal[").rstrip("]")
                ):
                    print(f"{text(node.targets[0])} may be {choice}")


if __name__ == "__main__":
    main()
