"""A real Prometheus with the shipped alerts."""

import json
import re
import subprocess
import sys
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import urlencode

import yaml

from gluster_stack.monitoring.dashboard import dashboard
from lab.tools import prometheus
from tests.waiting import wait_for

ROOT = Path(__file__).resolve().parents[2]
FETCH = """
import http.client, sys
connection = http.client.HTTPConnection(sys.argv[1], timeout=30)
connection.request("GET", sys.argv[2])
sys.stdout.buffer.write(connection.getresponse().read())
"""


@dataclass(frozen=True)
class Server:
    address: str

    def get(self, path, **query):
        fetch = (sys.executable, "-c", FETCH, self.address, f"/api/v1/{path}?{urlencode(query)}")
        return json.loads(subprocess.check_output(fetch))["data"]

    def query(self, expression, *labels):
        """Returns the values by those labels."""
        results = self.get("query", query=expression)["result"]
        return {tuple(row["metric"][label] for label in labels): float(row["value"][1]) for row in results}

    def panel(self, title, namespace):
        """Returns the values of a panel of the dashboard, by their legends."""
        (target,) = next(panel["targets"] for panel in dashboard()["panels"] if panel["title"] == title)
        legend = re.sub("{{|}}", lambda braces: braces[0][0], target["legendFormat"])
        results = self.get("query", query=target["expr"].replace("$namespace", namespace))["result"]
        return {legend.format_map(row["metric"]): float(row["value"][1]) for row in results}

    def firing(self, name):
        """Returns the summaries of that alert."""
        return [
            alert["annotations"]["summary"]
            for alert in self.get("alerts")["alerts"]
            if (alert["labels"]["alertname"], alert["state"]) == (name, "firing")
        ]


@contextmanager
def running(folder, scrape_configs):
    """Alerts fire after a second: promtool tests their real delays."""
    rules = yaml.safe_load((ROOT / "monitoring/alerts.yaml").read_text())
    for rule in rules["groups"][0]["rules"]:
        rule["for"] = "1s"
    (folder / "alerts.yaml").write_text(json.dumps(rules))
    config = {
        "global": {"scrape_interval": "2s", "evaluation_interval": "1s"},
        "rule_files": ["alerts.yaml"],
        "scrape_configs": scrape_configs,
    }
    (folder / "prometheus.yaml").write_text(json.dumps(config))
    command = (
        prometheus.ensure(lambda line: print(line, file=sys.stderr)),
        *("--config.file=prometheus.yaml", "--storage.tsdb.path=data", "--web.listen-address=127.0.0.1:0"),
    )
    log = folder / "prometheus.log"
    with log.open("w") as output, subprocess.Popen(command, cwd=folder, stderr=output) as process:

        def is_ready():
            assert process.poll() is None, log.read_text()
            return "Server is ready" in log.read_text() and "Listening on" in log.read_text()

        try:
            wait_for("Prometheus is ready", is_ready)
            yield Server(re.search(r'Listening on".* address=(\S+)', log.read_text())[1])
        finally:
            process.kill()
