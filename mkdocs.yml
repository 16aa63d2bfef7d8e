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
  - Home: [index.md, start/crossing.md, start/tutorial.md, start/practice.md, demo.md, changelog.md]
  - Carrier: [start/carrier.md, proofs.md, journeys.md, devices.md]
  - Declarant: [start/declarant.md, national-formats.md, spreadsheets.md, declarations.md, privacy.md]
  - Officer: [start/officer.md, console.md, movements.md, decmessage.md, official-documents.md, governance.md, dwell-times.md]
  - Operator:
      - start/operator.md
      - install.md
      - first-crossing.md
      - going-live.md
      - upgrade.md
      - configuration.md
      - gateways.md
      - shared-storage.md
      - monitoring.md
      - repair.md
      - members.md
      - hardware-keys.md
      - corridors.md
      - performance.md
  - Auditor: [start/auditor.md, audit.md, figures.md, tables.md, threat-model.md, access.md, model/README.md]
  - Integrator: [start/integrator.md, connect.md, python.md, typescript.md, other-languages.md, client.md, api.md, http.md, wco.md, epcis.md, formats.md, c2sp.md]
  - Contributor: [start/contributor.md, architecture.md, design.md, writing-a-contract.md, testing.md, test-results.md, bounds.md]
  - Reference: [commands.md, contracts.md, outcomes.md, limits.md, metrics.md, glossary.md, earlier-contracts.md]
