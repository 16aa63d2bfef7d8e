# `make docs` builds the manual. The site loads nothing from other hosts, and its search works from the file system.
site_name: Comity
site_dir: build/site
theme:
  name: material
  font: false
  features: [navigation.tabs, content.code.copy, search.highlight]
  palette:
    - {media: "(prefers-color-scheme: light)", scheme: default}
    - {media: "(prefers-color-scheme: dark)", scheme: slate}
extra:
  polyfills: [vendor/iframe-worker/shim.js]
exclude_docs: |
  /redirects.toml
  /reference/pages.toml
hooks: [tests/site_hooks.py]
plugins:
  - search
  - offline
  - mkdocstrings:
      handlers:
        python:
          options:
            allow_inspection: false
            show_root_heading: true
            show_source: false
            show_bases: false
            inherited_members: true
            filters: ["!^_"]
            separate_signature: true
            docstring_style: null
markdown_extensions:
  - tables
  - pymdownx.superfences
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}
validation:
  omitted_files: warn
  anchors: warn
nav:
  - Start: [index.md, start/crossing.md, start/tutorial.md, start/practice.md, start/glossary.md, changelog.md]
  - Guides:
      - guides/auditor.md
      - guides/carrier.md
      - guides/corridors.md
      - guides/declarant.md
      - guides/devices.md
      - guides/exceptions.md
      - guides/first-crossing.md
      - guides/gateways.md
      - guides/going-live.md
      - guides/governance.md
      - guides/hardware-keys.md
      - guides/install.md
      - guides/integrator.md
      - guides/members.md
      - guides/monitoring.md
      - guides/officer.md
      - guides/operator.md
      - guides/other-languages.md
      - guides/permits.md
      - guides/python.md
      - guides/repair.md
      - guides/shared-storage.md
      - guides/typescript.md
      - guides/upgrade.md
  - Explanations:
      - explanations/architecture.md
      - explanations/performance.md
      - explanations/privacy.md
      - explanations/threat-model.md
  - Reference:
      - reference/access.md
      - reference/api.md
      - reference/audit.md
      - reference/c2sp.md
      - reference/client.md
      - reference/commands.md
      - reference/configuration.md
      - reference/connect.md
      - reference/console.md
      - reference/contracts.md
      - reference/declarations.md
      - reference/decmessage.md
      - reference/demo.md
      - reference/dwell-times.md
      - reference/earlier-contracts.md
      - reference/epcis.md
      - reference/figures.md
      - reference/formats.md
      - reference/http.md
      - reference/journeys.md
      - reference/limits.md
      - reference/metrics.md
      - reference/national-formats.md
      - reference/outcomes.md
      - reference/proofs.md
      - reference/spreadsheets.md
      - reference/tables.md
      - reference/wco.md
  - Contribute:
      - contribute/bounds.md
      - contribute/contributor.md
      - contribute/design.md
      - contribute/test-results.md
      - contribute/testing.md
      - contribute/writing-a-contract.md
      - model/README.md
