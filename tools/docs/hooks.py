"""MkDocs hooks: the navigation, and a check of the paths that pages name.

They run in the root of the repository. A warning fails the build.
"""

import logging
import os
import pathlib
import re
from typing import Any

LOG = logging.getLogger("mkdocs.hooks.xce")
SOURCE_PATH = re.compile(r"`(?:\./)?([\w.-]+)(/[\w./-]*)`")


def on_config(config: dict[str, Any]) -> None:
    """Builds the navigation from the headings and list items of the index page."""
    nav: list[dict[str, Any]] = [{"Overview": "README.md"}, {"Contents": "docs/README.md"}]
    for section in pathlib.Path("docs/README.md").read_text().split("\n## ")[1:]:
        links = re.findall(r"^- \[(.+?)\]\((.+?)\)", section, re.M)
        pages = [{title: os.path.normpath(f"docs/{link}")} for title, link in links]
        nav.append({section.partition("\n")[0]: pages})
    config["nav"] = nav


def on_page_markdown(markdown: str, page: Any, **_: Any) -> str:
    """Checks source paths."""
    for top, rest in SOURCE_PATH.findall(markdown):
        is_output = top.startswith(("bazel-", "packages"))
        if os.path.isdir(top) and not is_output and not os.path.exists(top + rest):
            LOG.warning("%s names %s%s, which does not exist", page.file.src_uri, top, rest)
    return markdown
