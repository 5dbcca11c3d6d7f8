"""A Prometheus that scrapes the release's pods as the chart's ServiceMonitor describes, and evaluates the alert rules."""

import json
import os
import re
import threading
import time
from pathlib import Path
from urllib.parse import urlencode
from urllib.request import urlopen

from release import CHART, VALUES, log, render, values_option
from support import COMPONENTS, PASSWORD, ROOT, start, wait_for


class Prometheus(threading.Thread):
    """Each rule OstrakaX has a copy QuickX with shorter waits, so that a fault need not last for minutes."""

    def __init__(self, node):
        super().__init__(daemon=True)
        self.node = node
        rules = (ROOT / "packaging/prometheus/alerts.yml").read_text()
        quick = re.sub(r"for: \d+m", "for: 10s", rules).replace("alert: Ostraka", "alert: Quick").replace("> 1800", "> 60")
        Path("alerts.yml").write_text(rules)
        Path("quick.yml").write_text(quick)
        Path("prometheus.yml").write_text(json.dumps(self.configuration()))
        options = ["--config.file=prometheus.yml", "--storage.tsdb.path=samples", "--web.listen-address=127.0.0.1:9090"]
        start("prometheus", COMPONENTS / "prometheus/usr/bin/prometheus", *options)
        self.start()
        wait_for("the first scrape", lambda: self.query("min(up) == 1 and count(ostraka_ready)"))

    @staticmethod
    def configuration():
        values = values_option(VALUES | {"monitoring": {"secret": "monitor", "serviceMonitor": True}})
        (monitor,) = render(CHART, values, "--show-only=templates/monitoring.yaml")
        (endpoint,) = monitor["spec"]["endpoints"]
        job = {
            "job_name": "db",  # The Prometheus Operator names the job after the Service.
            "scheme": endpoint["scheme"],
            "tls_config": {"ca_file": "ca.crt", "server_name": endpoint["tlsConfig"]["serverName"]},
            "basic_auth": {"username": "monitor", "password": PASSWORD},
            "file_sd_configs": [{"files": ["targets.json"]}],
            "relabel_configs": [
                {"target_label": rule["targetLabel"], "replacement": rule["replacement"]} for rule in endpoint["relabelings"]
            ],
        }
        intervals = {"scrape_interval": "10s", "evaluation_interval": "5s"}
        return {"global": intervals, "rule_files": ["alerts.yml", "quick.yml"], "scrape_configs": [job]}

    def run(self):
        while True:
            targets = [
                {"targets": [f"{pod.address}:28017"], "labels": {"namespace": "default", "pod": pod.name}}
                for pod in self.node.present()
                if pod.metadata["labels"].get("app.kubernetes.io/name") == "ostraka"
            ]
            Path("targets.next").write_text(json.dumps(targets))
            os.replace("targets.next", "targets.json")
            time.sleep(2)

    @staticmethod
    def query(expression):
        with urlopen("http://127.0.0.1:9090/api/v1/query?" + urlencode({"query": expression})) as reply:
            return json.load(reply)["data"]["result"]

    def assert_none_fired(self):
        fired = self.query('count_over_time(ALERTS{alertname=~"Ostraka.*", alertstate="firing"}[1h])')
        assert not fired, fired

    def is_firing(self, alert, **labels):
        matchers = "".join(f', {name}=~"{value}"' for name, value in labels.items())
        return self.query(f'ALERTS{{alertname="Quick{alert}", alertstate="firing"{matchers}}}')

    def await_alert(self, alert, **labels):
        wait_for(f"the alert {alert} {labels}", lambda: self.is_firing(alert, **labels))
        log("Fired:", alert, labels)
