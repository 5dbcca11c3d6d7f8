"""Runs the pods that the controllers create, and reports their status. A kubelet would change the host's settings."""

import base64
import os
import re
import shutil
import ssl
import threading
import time
from pathlib import Path
from urllib.request import urlopen

from containers import GATEWAY, volume
from control_plane import CORE, api, kubectl
from support import wait_for

# Like a kubelet's, the probes do not verify certificates.
PROBE_TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
PROBE_TLS.check_hostname = False
PROBE_TLS.verify_mode = ssl.CERT_NONE

# OpenShift gives such IDs to a pod that asks for none.
ASSIGNED_IDS = {"runAsUser": 1000680000, "fsGroup": 1000680000}
ZONES = 3


def secret(name):
    return {key: base64.b64decode(value).decode() for key, value in api(f"{CORE}/secrets/{name}")["data"].items()}


def claim_directory(name):
    return Path("claims", api(f"{CORE}/persistentvolumeclaims/{name}")["metadata"]["uid"])


def delete_pods(*names):
    """Waits until the pods are gone. kubectl's own wait can take a new pod of the same name for the old one, and hang."""
    old = {api(f"{CORE}/pods/{name}")["metadata"]["uid"] for name in names}
    kubectl("delete", "pods", "--wait=false", *names)
    wait_for("the deletion", lambda: old.isdisjoint(pod["metadata"]["uid"] for pod in api(f"{CORE}/pods")["items"]))


def expand(text, env):
    return re.sub(r"\$\((\w+)\)", lambda match: env[match[1]], text)


def write_files(directory, files, mode):
    for name, content in files.items():
        (directory / ".next").write_text(content)
        os.chmod(directory / ".next", mode | 0o440)
        os.replace(directory / ".next", directory / name)


class Node(threading.Thread):
    """Stands for all nodes. It starts no pod whose name is in held."""

    def __init__(self, network):
        super().__init__(daemon=True)
        self.network = network
        self.pods = {}
        self.stopped = []
        self.held = set()
        for number in range(ZONES):
            labels = {"topology.kubernetes.io/zone": f"zone{number}"}
            api("api/v1/nodes", "POST", {"metadata": {"name": f"node{number}", "labels": labels}})

    def run(self):
        while True:
            for manifest in api(f"{CORE}/pods")["items"]:
                uid = manifest["metadata"]["uid"]
                if uid not in self.pods and manifest["metadata"]["name"] in self.held:
                    continue
                if uid not in self.pods:
                    self.pods[uid] = Pod(manifest, self)
                    self.pods[uid].start()
                if "deletionTimestamp" in manifest["metadata"]:
                    self.pods[uid].deleted.set()
            time.sleep(2)

    def present(self):
        return [pod for pod in list(self.pods.values()) if pod.is_alive()]

    def kill(self, *names):
        for pod in self.present():
            if pod.name in names:
                pod.process.kill()
                pod.process.wait()

    def empty_volumes(self, *names):
        """Restarts pods after the loss of their disks."""
        self.kill(*names)
        for name in names:
            shutil.rmtree(claim_directory(f"data-{name}") / "host")
        delete_pods(*names)

    def refresh_secrets(self):
        for pod in self.present():
            for source in pod.spec["volumes"]:
                if "secret" in source:
                    pod.volume(source)


class Pod(threading.Thread):
    """A pod of one container, after any init containers. A server that exits is not restarted, and stays unready."""

    def __init__(self, manifest, node):
        super().__init__(daemon=True, name=manifest["metadata"]["name"])
        self.metadata, self.spec, self.node = manifest["metadata"], manifest["spec"], node
        (self.container,) = self.spec["containers"]
        self.path = f"{CORE}/pods/{self.name}"
        self.deleted = threading.Event()
        self.status = None
        self.process = None
        self.env, self.sources = {}, {}
        self.ids = ASSIGNED_IDS | self.spec["securityContext"]
        self.address = node.network.attach(self.host_names())
        self.node_name = f"node{int(self.metadata['labels'].get('apps.kubernetes.io/pod-index', 0)) % ZONES}"

    def run(self):
        api(f"{self.path}/binding", "POST", {"metadata": {"name": self.name}, "target": {"name": self.node_name}})
        server = self.spec["restartPolicy"] == "Always"
        if all(self.initialize(container) for container in self.spec.get("initContainers", [])):
            code = self.run_container(self.container)
        if server:
            self.report("Running", False)
        else:
            terminated = {"name": self.container["name"], "state": {"terminated": {"exitCode": code % 256}}}
            self.report("Succeeded" if code == 0 else "Failed", False, containerStatuses=[terminated])
        self.node.network.detach(self.address)
        if server or self.deleted.is_set():
            self.deleted.wait()
            if server:
                self.node.stopped.append(self.name)
            api(self.path, "DELETE", {"gracePeriodSeconds": 0, "preconditions": {"uid": self.metadata["uid"]}})

    def initialize(self, container):
        """Repeats an init container until it succeeds, or the pod is deleted."""
        restarts = 0
        while self.run_container(container) != 0:
            if self.deleted.wait(5 * restarts):
                return False
            restarts += 1
            status = {"podIP": self.address, "initContainerStatuses": [{"name": container["name"], "restartCount": restarts}]}
            api(f"{self.path}/status", "PATCH", {"status": status})
        return True

    def run_container(self, container):
        self.process = self.launch(container)
        started = "startupProbe" not in container
        while self.process.poll() is None and not self.deleted.wait(5 if self.is_ready() else 2):
            if container is self.container:
                started = started or (self.probe("startupProbe") and self.probe("livenessProbe"))
                self.report("Running", started and ("readinessProbe" not in container or self.probe("readinessProbe")))
        if self.process.poll() is None and "lifecycle" in container:
            self.launch(container, container["lifecycle"]["preStop"]["exec"]["command"]).wait(self.spec["terminationGracePeriodSeconds"])
        self.process.terminate()
        return self.process.wait(60)

    def is_ready(self):
        return self.status == ("Running", True)

    def report(self, phase, ready, **details):
        if self.status != (phase, ready):
            self.status = (phase, ready)
            status = {"phase": phase, "podIP": self.address, "conditions": [{"type": "Ready", "status": str(ready)}]}
            api(f"{self.path}/status", "PATCH", {"status": status | details})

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

    def launch(self, container, words=None):
        """Starts a container, or a further process in it."""
        if not words:
            self.env = self.environment(container)
            self.sources = {source["name"]: self.volume(source) for source in self.spec["volumes"]}
        env, sources = self.env, self.sources
        words = words or container["command"] + container.get("args", [])
        command = [expand(word, env) for word in words]
        mounts = [(sources[m["name"]], m["mountPath"], m.get("readOnly")) for m in container["volumeMounts"]]
        user = "{runAsUser}:{fsGroup}".format(**self.ids)
        return self.node.network.start(self.name, self.address, user, command, env, mounts)

    def environment(self, container):
        env = {"KUBERNETES_SERVICE_HOST": GATEWAY, "KUBERNETES_SERVICE_PORT": "6443"}
        for variable in container["env"]:
            match variable.get("valueFrom"):
                case {"fieldRef": {"fieldPath": "metadata.name"}}:
                    env[variable["name"]] = self.name
                case {"fieldRef": {"fieldPath": "spec.nodeName"}}:
                    env[variable["name"]] = self.node_name
                case {"secretKeyRef": {"name": name, "key": key}}:
                    env[variable["name"]] = secret(name)[key]
                case _:
                    env[variable["name"]] = expand(variable["value"], env)
        return env

    def volume(self, source):
        group = self.ids["fsGroup"]
        files, mode = {}, 0
        match source:
            case {"persistentVolumeClaim": {"claimName": name}}:
                return volume(claim_directory(name), 0, group, 0o2775)
            case {"secret": {"secretName": name, "optional": True}} if not api(f"{CORE}/secrets?fieldSelector=metadata.name={name}")["items"]:
                pass
            case {"secret": {"secretName": name, "defaultMode": mode}}:
                files = secret(name)
            case {"configMap": {"name": name, "defaultMode": mode}}:
                files = api(f"{CORE}/configmaps/{name}")["data"]
            case {"projected": {"defaultMode": mode}}:
                request = api(f"{CORE}/serviceaccounts/{self.spec['serviceAccountName']}/token", "POST", {"spec": {}})
                files = {"token": request["status"]["token"], "ca.crt": Path("ca.crt").read_text()}
        directory = volume(f"volumes/{self.metadata['uid']}/{source['name']}", 0, group, 0o2777)
        write_files(directory, files, mode)
        return directory
