# build.sh sets the directories, and hooks.py adds the navigation from docs/README.md.
site_name: XCE
docs_dir: !ENV XCE_DOCS_PAGES
site_dir: !ENV XCE_DOCS_SITE
use_directory_urls: false
strict: true
hooks: [hooks.py]
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn
theme:
  name: readthedocs
  highlightjs: false
extra_css: [site.css]
not_in_nav: |
  /*/README.md
  /e2e/requirements.md
markdown_extensions:
  - pymdownx.superfences
  - toc: {permalink: true}
