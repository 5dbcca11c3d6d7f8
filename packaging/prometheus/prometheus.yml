# Scrapes "ostraka demo". For separate processes, list the HTTP port of each.
global:
  scrape_interval: 15s
rule_files: [alerts.yml]
scrape_configs:
  - job_name: ostraka
    static_configs:
      - targets: ["127.0.0.1:28017"]
