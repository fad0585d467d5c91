#!/usr/bin/env python3
"""Builds the manual as a book with search. It needs mdBook 0.5 and a Git checkout.

Each source file or folder that the manual links to becomes a page, so all links work offline.
"""

import argparse
import posixpath
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
CONTENTS = "docs/SUMMARY.md"
COPIED = (".png", ".html")
LANGUAGES = {".rs": "rust", ".py": "python", ".toml": "toml", ".yml": "yaml"}
CODE_OR_LINK = re.compile(
    r"^ *```\w*(?: (?P<tag>\S+))?$.*?^ *```$|`[^`]+`|(?<=\]\()(?P<link>[^)#:\s]+)(?=[)#])",
    re.MULTILINE | re.DOTALL,
)


def place(path: str) -> str:
    """Where the book has a file or folder of the repository."""
    if path == "README.md":
        return "index.md"
    if path == CONTENTS:
        return "contents.md"
    if path.startswith("docs/") or "/" not in path and path.endswith(".md"):
        return path.removeprefix("docs/")
    return f"source/{path.lstrip('.')}{'' if path.endswith(COPIED) else '.md'}"


class Book:
    """The table of contents, and all that its links reach."""

    def __init__(self) -> None:
        listed = subprocess.check_output(["git", "ls-files", "-z"], cwd=ROOT, text=True)
        self.tracked = [path for path in listed.split("\0") if not path.endswith(".lock")]
        self.reached = [CONTENTS]

    def link(self, page: str, target: str) -> str:
        if not (ROOT / target).exists():
            sys.exit(f"error: {page} links to {target}, which does not exist")
        target = target.removesuffix("/README.md")
        if target not in self.reached:
            self.reached.append(target)
        return posixpath.relpath(place(target), posixpath.dirname(place(page)) or ".")

    def markdown(self, page: str, file: str) -> str:
        def rewrite(match: re.Match[str]) -> str:
            if link := match["link"]:
                return self.link(page, posixpath.normpath(f"{file}/../{link}"))
            is_file = match["tag"] not in (None, "slow", "no-run")
            return f"**`{match['tag']}`**\n\n{match[0]}" if is_file else match[0]

        return CODE_OR_LINK.sub(rewrite, (ROOT / file).read_text("utf-8"))

    def folder(self, path: str) -> str:
        readme = f"{path}/README.md"
        text = f"# `{path}`\n\n"
        if readme in self.tracked:
            text = f"{self.markdown(path, readme)}\n## All files\n\n"
        for file in self.tracked:
            if file.startswith(f"{path}/") and file != readme and "/." not in file:
                text += f"- [`{posixpath.relpath(file, path)}`]({self.link(path, file)})\n"
        return text

    def page(self, path: str) -> bytes:
        file = ROOT / path
        if file.is_dir():
            return self.folder(path).encode()
        if file.suffix == ".md":
            return self.markdown(path, path).encode()
        if file.suffix in COPIED:
            return file.read_bytes()
        fence, language = "`" * 8, LANGUAGES.get(file.suffix, "text")
        code = file.read_text("utf-8").rstrip()
        return f"# `{path}`\n\n{fence}{language}\n{code}\n{fence}\n".encode()

    def write(self, folder: Path) -> None:
        # The list grows while its pages are written.
        for path in self.reached:
            file = folder / place(path)
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes(self.page(path))
        # mdBook renders only the pages that the contents list.
        sources = [path for path in self.reached if re.fullmatch(r"source/.*\.md", place(path))]
        items = [f"- [`{path}`]({place(path)})\n" for path in sorted(sources)]
        (folder / "source.md").write_text("# Source files\n\n" + "".join(items), "utf-8")
        contents = (folder / place(CONTENTS)).read_text("utf-8")
        contents += "  ".join(["- [Source files](source.md)\n", *items])
        (folder / "SUMMARY.md").write_text(f"{contents}\n[All pages](contents.md)\n", "utf-8")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        "--page", type=Path, help="publish the files of `scripts/page` in this folder"
    )
    page = parser.parse_args().page
    if not shutil.which("mdbook"):
        sys.exit("error: cannot find mdbook; install it with `cargo install mdbook`")
    book = ROOT / "target/book"
    with tempfile.TemporaryDirectory() as folder:
        Book().write(Path(folder, "src"))
        for name in ("book.toml", "book.css"):
            shutil.copy(ROOT / "docs" / name, folder)
        if code := subprocess.call(["mdbook", "build", "--dest-dir", book, folder]):
            sys.exit(code)
    if page:
        shutil.copytree(page, book, dirs_exist_ok=True)
    print(book / "index.html")


if __name__ == "__main__":
    main()
