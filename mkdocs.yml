# The documentation site. Build it with docs/build. The navigation comes from the lists in docs/index.md.
site_name: Selvedge
site_description: Encrypted container networking for Kubernetes at the edge
site_dir: target/site
use_directory_urls: false
exclude_docs: |
  /build
  /hooks.py
  /requirements.txt
  __pycache__/

hooks: [docs/hooks.py]
plugins: [search]

validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

theme:
  name: material
  font: false # Use system fonts. The site loads nothing from other hosts.
  palette: { primary: indigo }
  features: [navigation.tabs, navigation.footer, content.code.copy, search.highlight]

markdown_extensions:
  - tables
  - admonition
  - toc:
      permalink: true
      # Generates the same anchors as GitHub, so that a link works in both places.
      slugify: !!python/object/apply:pymdownx.slugs.slugify { kwds: { case: lower } }
  - pymdownx.highlight
  - pymdownx.superfences:
      custom_fences:
        - { name: mermaid, class: mermaid, format: !!python/name:pymdownx.superfences.fence_code_format "" }
