"""Runs the pods that the controllers create, and reports their status. A kubelet would change the host's settings."""

import base64
import os
import re
import ssl
import threading
import time
from pathlib import Path
from urllib.request import urlopen

from containers import GATEWAY, volume
from control_plane import CORE, api

# Like a kubelet's, the probes do not verify certificates.
PROBE_TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
PROBE_TLS.check_hostname = False
PROBE_TLS.verify_mode = ssl.CERT_NONE


def secret(name):
    return {key: base64.b64decode(value).decode() for key, value in api(f"{CORE}/secrets/{name}")["data"].items()}


class Node(threading.Thread):
    def __init__(self, network):
        super().__init__(daemon=True)
        self.network = network
        self.pods = {}
        self.stopped = []

    def run(self):
        while True:
            for manifest in api(f"{CORE}/pods")["items"]:
                uid = manifest["metadata"]["uid"]
                if uid not in self.pods:
                    self.pods[uid] = Pod(manifest, self)
                    self.pods[uid].start()
                if "deletionTimestamp" in manifest["metadata"]:
                    self.pods[uid].deleted.set()
            time.sleep(2)


class Pod(threading.Thread):
    """A pod of one container. A server that exits is not restarted, and stays unready."""

    def __init__(self, manifest, node):
        super().__init__(daemon=True, name=manifest["metadata"]["name"])
        self.metadata, self.spec, self.node = manifest["metadata"], manifest["spec"], node
        (self.container,) = self.spec["containers"]
        self.path = f"{CORE}/pods/{self.name}"
        self.deleted = threading.Event()
        self.status = None
        self.address = node.network.attach(self.host_names())

    def run(self):
        api(f"{self.path}/binding", "POST", {"metadata": {"name": self.name}, "target": {"name": "node"}})
        process = self.launch()
        server = self.spec["restartPolicy"] == "Always"
        while process.poll() is None and not self.deleted.wait(10 if self.is_ready() else 2):
            probes = ["readinessProbe"] + ([] if self.is_ready() else ["startupProbe", "livenessProbe"])
            self.report("Running", server and all(self.probe(name) for name in probes))
        if server and self.deleted.is_set():
            self.node.stopped.append(self.name)
        process.terminate()
        phase = "Succeeded" if process.wait(60) == 0 else "Failed"
        self.report("Running" if server else phase, False)
        self.node.network.detach(self.address)
        if server or self.deleted.is_set():
            self.deleted.wait()
            api(self.path, "DELETE", {"gracePeriodSeconds": 0, "preconditions": {"uid": self.metadata["uid"]}})

    def is_ready(self):
        return self.status == ("Running", True)

    def report(self, phase, ready):
        if self.status != (phase, ready):
            self.status = (phase, ready)
            status = {"phase": phase, "podIP": self.address, "conditions": [{"type": "Ready", "status": str(ready)}]}
            api(f"{self.path}/status", "PATCH", {"status": status})

    def probe(self, name):
        get, timeout = self.container[name]["httpGet"], self.container[name]["timeoutSeconds"]
        (port,) = (port["containerPort"] for port in self.container["ports"] if port["name"] == get["port"])
        try:
            with urlopen(f"{get['scheme']}://{self.address}:{port}{get['path']}", context=PROBE_TLS, timeout=timeout):
                return True
        except OSError:
            return False

    def host_names(self):
        if "subdomain" not in self.spec:
            return self.name
        service = api(f"{CORE}/services/{self.spec['subdomain']}")["spec"]
        assert service["clusterIP"] == "None" and service["publishNotReadyAddresses"]
        assert service["selector"].items() <= self.metadata["labels"].items()
        return f"{self.spec['hostname']}.{self.spec['subdomain']}.default.svc.cluster.local {self.name}"

    def launch(self):
        env = self.environment()
        words = self.container["command"] + self.container.get("args", [])
        command = [re.sub(r"\$\((\w+)\)", lambda match: env[match[1]], word) for word in words]
        sources = {source["name"]: self.volume(source) for source in self.spec["volumes"]}
        mounts = [(sources[m["name"]], m["mountPath"], m.get("readOnly")) for m in self.container["volumeMounts"]]
        user = "{runAsUser}:{runAsGroup}".format(**self.spec["securityContext"])
        return self.node.network.start(self.name, self.address, user, command, env, mounts)

    def environment(self):
        env = {"KUBERNETES_SERVICE_HOST": GATEWAY, "KUBERNETES_SERVICE_PORT": "6443"}
        for variable in self.container["env"]:
            match variable.get("valueFrom"):
                case {"fieldRef": {"fieldPath": "metadata.name"}}:
                    env[variable["name"]] = self.name
                case {"secretKeyRef": {"name": name, "key": key}}:
                    env[variable["name"]] = secret(name)[key]
                case _:
                    env[variable["name"]] = variable["value"]
        return env

    def volume(self, source):
        group = self.spec["securityContext"]["fsGroup"]
        files = {}
        match source:
            case {"persistentVolumeClaim": {"claimName": name}}:
                claim = api(f"{CORE}/persistentvolumeclaims/{name}")
                return volume(f"claims/{claim['metadata']['uid']}", 0, group, 0o2775)
            case {"secret": {"secretName": name, "defaultMode": mode}}:
                files = secret(name)
            case {"configMap": {"name": name, "defaultMode": mode}}:
                files = api(f"{CORE}/configmaps/{name}")["data"]
            case {"projected": {"defaultMode": mode}}:
                request = api(f"{CORE}/serviceaccounts/{self.spec['serviceAccountName']}/token", "POST", {"spec": {}})
                files = {"token": request["status"]["token"], "ca.crt": Path("ca.crt").read_text()}
        directory = volume(f"volumes/{self.metadata['uid']}/{source['name']}", 0, group, 0o2777)
        for name, content in files.items():
            (directory / name).write_text(content)
            os.chmod(directory / name, mode | 0o440)
        return directory
