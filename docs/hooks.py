# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
"""MkDocs hooks that make the site self-contained.

* Every Markdown file outside docs/ becomes a page under repository/, so the strict build also checks
  its links and anchors. So does every source file or directory that a page links to.
* The navigation is derived from the lists in index.md. The strict build fails if they omit a page.
* Pages with diagrams load the copy of Mermaid that docs/build downloaded.
"""

import os
import posixpath
import re
from pathlib import Path
from urllib.parse import unquote, urlsplit

from mkdocs.structure.files import File, InclusionLevel
from mkdocs.utils import get_relative_url

MERMAID = Path(__file__).resolve().parent.parent / "target/site-tools/mermaid"
IMAGE_SUFFIXES = {".svg", ".png", ".jpg"}
UNSEARCHABLE = "---\nsearch: { exclude: true }\n---\n"

# Matches code, which is left unchanged, or the target of an inline link or a link definition.
CODE_OR_LINK = re.compile(
    r"^[ ]*(?P<fence>```+).*?^[ ]*(?P=fence)"
    r"|(?P<ticks>`+)(?:[^\n]|\n(?!\n))+?(?P=ticks)"
    r"|(?P<prefix>\]\(|^\[[^]\n]+\]:[ ]+)(?P<target>[^)\s]+)",
    re.MULTILINE | re.DOTALL,
)


def on_files(files, config):
    docs = Path(config.docs_dir)
    root = docs.parent
    pending = [path for path in _markdown_files(root) if not path.is_relative_to(docs)]

    def site_uri(path):
        if path == docs:
            return "index.md"
        if path.is_relative_to(docs) and path.suffix in IMAGE_SUFFIXES | {".md"}:
            return path.relative_to(docs).as_posix()
        uri = posixpath.join("repository", *path.relative_to(root).parts)
        return uri if path.suffix in IMAGE_SUFFIXES | {".md"} else uri + ".md"

    def rewrite_links(markdown, directory, page_uri):
        def rewrite(match):
            url = urlsplit(match["target"] or "")
            if url.scheme or not url.path:
                return match[0]
            path = Path(os.path.normpath(directory / unquote(url.path)))
            if not path.exists() or not path.is_relative_to(root):
                return match[0]  # MkDocs reports the broken link.
            if path.is_dir() and (path / "README.md").exists():
                path /= "README.md"
            pending.append(path)
            link = posixpath.relpath(site_uri(path), posixpath.dirname(page_uri) or ".")
            has_anchor = url.fragment and path.suffix == ".md"
            return match["prefix"] + link + ("#" + url.fragment if has_anchor else "")

        return CODE_OR_LINK.sub(rewrite, markdown)

    for page in files.documentation_pages():
        directory = Path(page.abs_src_path).parent
        page.content_string = rewrite_links(page.content_string, directory, page.src_uri)

    while pending:
        path = pending.pop()
        uri = site_uri(path)
        if files.get_file_from_path(uri):
            continue
        if path.is_dir():
            content = rewrite_links(_directory_page(path, root), path, uri)
        elif path.suffix == ".md":
            content = rewrite_links(path.read_text("utf-8"), path.parent, uri)
        elif path.suffix in IMAGE_SUFFIXES:
            content = path.read_bytes()
        else:
            content = _source_page(path, root)
        files.append(File.generated(config, uri, content=content, inclusion=InclusionLevel.NOT_IN_NAV))

    for path in MERMAID.iterdir():
        files.append(File.generated(config, f"assets/mermaid/{path.name}", abs_src_path=str(path)))
    config.nav = _navigation(files.get_file_from_path("index.md").content_string)
    return files


def on_post_page(output, page, config):
    if 'class="mermaid"' not in output:
        return output
    script = get_relative_url("assets/mermaid/mermaid.min.js", page.url)
    return output.replace("</head>", f'<script src="{script}"></script></head>', 1)


def _is_skipped(name):
    return name.startswith(".") or name in ("target", "__pycache__")


def _markdown_files(root):
    for directory, subdirectories, names in os.walk(root):
        subdirectories[:] = [name for name in subdirectories if not _is_skipped(name)]
        yield from (Path(directory, name) for name in names if name.endswith(".md"))


def _directory_page(path, root):
    """Lists a directory. Entries below src/ are not linked, or the site would include all code."""
    name = path.relative_to(root)
    item = "* `{0}`\n" if "src" in name.parts or path == root else "* [`{0}`]({0})\n"
    entries = sorted(entry.name for entry in path.iterdir() if not _is_skipped(entry.name))
    return f"{UNSEARCHABLE}# `{name}/`\n\n" + "".join(map(item.format, entries))


def _source_page(path, root):
    text = path.read_text("utf-8", errors="replace")
    fence = "`" * max([3, *(len(ticks) + 1 for ticks in re.findall("`+", text))])
    return f"{UNSEARCHABLE}# `{path.relative_to(root)}`\n\n{fence}{path.suffix[1:]}\n{text}\n{fence}\n"


def _navigation(index):
    """Makes a section of each heading, and an entry of each list item. Further links become its children."""
    navigation = [{"Home": "index.md"}]
    for line in index.splitlines():
        if line.startswith("## "):
            navigation.append({line[3:]: (section := [])})
        elif line.startswith("* "):
            (title, page), *children = re.findall(r"\[([^]]+)\]\(([^)]+)\)", line)
            section.append({title: [page, *(child for _, child in children)] if children else page})
    return navigation
