# `make docs` builds the manual. The site loads nothing from other hosts, and its search works from the file system.
site_name: Comity
site_dir: build/site
theme:
  name: material
  font: false
  features: [navigation.tabs, navigation.sections, content.code.copy, search.highlight]
  palette:
    - {media: "(prefers-color-scheme: light)", scheme: default}
    - {media: "(prefers-color-scheme: dark)", scheme: slate}
extra:
  polyfills: [vendor/iframe-worker/shim.js]
exclude_docs: |
  /reference/pages.toml
  /reference/chapters/
extra_css: [site.css]
hooks: [tests/tools/site_hooks.py]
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
            show_signature_annotations: true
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
  - Start: [index.md, start/crossing.md, start/tutorial.md, start/practice.md, start/own-border.md, start/before-you-go-live.md, start/glossary.md, changelog.md]
  - Guides:
      - Using the border:
          - guides/carrier.md
          - guides/declarant.md
          - guides/officer.md
          - guides/procedures.md
          - guides/recall.md
          - guides/exceptions.md
          - guides/cheating.md
          - guides/outage.md
          - guides/permits.md
          - guides/personal-data.md
          - guides/auditor.md
      - Connecting software:
          - guides/integrator.md
          - guides/devices.md
          - guides/equipment.md
          - guides/python.md
          - guides/typescript.md
          - guides/other-languages.md
      - Running a network:
          - guides/operator.md
          - guides/install.md
          - guides/going-live.md
          - guides/change.md
          - guides/gateways.md
          - guides/governance.md
          - guides/repair.md
          - guides/upgrade.md
  - Explanations:
      - explanations/in-order.md
      - explanations/architecture.md
      - explanations/comparison.md
      - explanations/threat-model.md
      - explanations/privacy.md
      - explanations/performance.md
  - Reference:
      - Rules:
          - reference/contracts.md
          - reference/contract-declaration.md
          - reference/contract-escort.md
          - reference/contract-document.md
          - reference/contract-trip.md
          - reference/contract-equipment.md
          - reference/contract-weather.md
          - reference/contract-standing.md
          - reference/contract-registry.md
          - reference/contract-governance.md
          - reference/contract-phytosanitary.md
          - reference/border-rules.md
          - reference/readings.md
          - reference/terminals.md
          - reference/documents.md
          - reference/verdicts.md
          - reference/corrections.md
          - reference/recalls.md
          - reference/decisions.md
          - reference/remarks.md
          - reference/declarations.md
          - reference/outcomes.md
          - reference/limits.md
      - Interfaces:
          - reference/command-line.md
          - reference/commands.md
          - reference/console.md
          - reference/http.md
          - reference/api.md
          - reference/client.md
          - reference/connect.md
          - reference/routine-steps.md
          - reference/bridges.md
          - reference/lanes.md
          - reference/holds.md
          - reference/lane-doubts.md
          - reference/devices.md
          - reference/fleets.md
          - reference/demo.md
      - Files:
          - reference/national-formats.md
          - reference/spreadsheets.md
          - reference/wco.md
          - reference/epcis.md
          - reference/sealed-data.md
          - reference/formats.md
          - reference/log-formats.md
          - reference/proof-formats.md
          - reference/audit-formats.md
      - Proofs and audits:
          - reference/proofs.md
          - reference/journeys.md
          - reference/audit.md
          - reference/tables.md
          - reference/figures.md
          - reference/access.md
          - reference/security.md
      - Operation:
          - reference/installation.md
          - reference/old-data.md
          - reference/inactive-versions.md
          - reference/configuration.md
          - reference/nodes.md
          - reference/failures.md
          - reference/keys.md
          - reference/storage.md
          - reference/corridors.md
          - reference/conditions.md
          - reference/alerts.md
          - reference/metrics.md
  - Contribute:
      - contribute/testing.md
      - contribute/design.md
      - contribute/writing-a-contract.md
      - model/README.md
      - contribute/benchmarks.md
      - contribute/waiting.md
      - contribute/bounds.md
      - reference/earlier-contracts.md
