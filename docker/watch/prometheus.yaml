# Example scrape targets for `comity network init border --base-port 7000`; substitute your
# addresses. Each authority monitors its own nodes. The alerts and the dashboard depend on these two
# job names.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [alerts.yaml]

scrape_configs:
  - job_name: comity-validator
    static_configs:
      # `http` under [listen] in each validator.toml
      - targets: ["127.0.0.1:7002", "127.0.0.1:7005", "127.0.0.1:7018"]
  - job_name: comity-gateway
    static_configs:
      # `metrics` under [listen] in each gateway.toml
      - targets: ["127.0.0.1:7022"]
