"""Makes the steps of a drawn application real, for generated.py. Kubernetes chooses the addresses, so those of the steps are translated."""

import copy
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from cluster import Refused, kubernetes, praetor

Json = dict[str, Any]

NAMESPACES = ("gen-a", "gen-b")
ACCOUNTS = ("default", "web", "db")


def wait_for(condition: Callable[[], bool], seconds: float) -> bool:
    end = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > end:
            return False
        time.sleep(0.5)
    return True


def folder_of(item: Json) -> str:
    group = "apis" if "/" in item["apiVersion"] else "api"
    return f"/{group}/{item['apiVersion']}/namespaces/{item['metadata']['namespace']}/{item['kind'].lower()}s"


def path_of(item: Json) -> str:
    return f"{folder_of(item)}/{item['metadata']['name']}"


def by_name(items: list[Json]) -> dict[str, Json]:
    return {item["metadata"]["name"]: item for item in items}


def live_pods() -> dict[str, Json]:
    return by_name([pod for space in NAMESPACES for pod in kubernetes("GET", f"/api/v1/namespaces/{space}/pods")["items"]])


def is_ready(pod: Json) -> bool:
    return any(each["type"] == "Ready" and each["status"] == "True" for each in pod["status"].get("conditions", []))


def is_terminating(pod: Json) -> bool:
    return "deletionTimestamp" in pod["metadata"]


def is_running(pod: Json) -> bool:
    return "podIP" in pod["status"] and any("running" in each["state"] for each in pod["status"].get("containerStatuses", []))


def create_namespaces() -> None:
    """What exists stays as it is. By their label the next story removes them, because it has another CA."""
    authority = {"metadata": {"name": "praetor-ca"}, "data": {"ca.pem": Path("cluster/consul-agent-ca.pem").read_text()}}
    for space in NAMESPACES:
        items: list[tuple[str, Json]] = [("", {"metadata": {"name": space, "labels": {"story": "generated"}}})]
        items += [(f"/{space}/configmaps", authority)]
        items += [(f"/{space}/serviceaccounts", {"metadata": {"name": name}}) for name in ACCOUNTS]
        for folder, item in items:
            try:
                kubernetes("POST", f"/api/v1/namespaces{folder}", item)
            except Refused as refusal:
                if not str(refusal).startswith("409"):
                    raise


class Deployment:
    """One run of an application. Its pods see the folder `shared`, which has their program."""

    def __init__(self, drawn_nodes: dict[str, str], shared: Path, has_mesh: bool) -> None:
        self.shared = shared
        self.has_mesh = has_mesh
        self.pods: dict[str, Json] = {}
        self.services: dict[str, Json] = {}
        self.slices: list[Json] = []
        self.entries: list[Json] = []
        nodes = kubernetes("GET", "/api/v1/nodes")["items"]
        self.nodes = {drawn: node["metadata"]["name"] for drawn, node in zip(drawn_nodes, nodes, strict=False)}
        self.addresses: dict[str, str] = {
            drawn: next(each["address"] for each in node["status"]["addresses"] if each["type"] == "InternalIP")
            for drawn, node in zip(drawn_nodes.values(), nodes, strict=False)
        }

    def address_of(self, drawn: str) -> str:
        return self.addresses.get(drawn, drawn)

    def apply(self, step: Json) -> None:
        for entry in step["entries"] if self.has_mesh else []:
            if entry not in self.entries:
                praetor("PUT", "config", entry)
        self.entries = step["entries"]
        self.apply_services(by_name(step["services"]))
        self.apply_pods(by_name(step["pods"]))
        self.apply_slices(step["slices"])

    def remove(self) -> None:
        for entry in sorted(self.entries if self.has_mesh else [], key=lambda each: each["Kind"], reverse=True):
            praetor("DELETE", f"config/{entry['Kind']}/{entry['Name']}")
        self.apply({"entries": [], "services": [], "pods": [], "slices": []})

    def wrongly_ready(self) -> list[str]:
        """Returns the pods whose readiness is not that of their program."""
        live = live_pods()
        return [name for name, pod in self.pods.items() if is_ready(pod) != is_ready(live[name])]

    def mark(self, pod: str, word: str, is_set: bool) -> None:
        """Tells the program of a pod what to do."""
        path = self.shared / f"{pod}.{word}"
        if is_set:
            path.touch()
        else:
            path.unlink(missing_ok=True)

    def apply_pods(self, wanted: dict[str, Json]) -> None:
        staying = {pod["metadata"]["uid"] for pod in wanted.values()}
        gone = [name for name, old in self.pods.items() if old["metadata"]["uid"] not in staying]
        for name in gone:
            self.mark(name, "stays", False)
            kubernetes("DELETE", path_of(self.pods.pop(name)) + "?gracePeriodSeconds=1")
        if not wait_for(lambda: live_pods().keys().isdisjoint(gone), 90):
            raise TimeoutError(f"the pods {gone} do not end")
        for name, pod in wanted.items():
            self.mark(name, "unready", not is_ready(pod))
            self.mark(name, "stays", is_terminating(pod))
            if name not in self.pods:
                kubernetes("POST", folder_of(pod), self.manifest_of(pod))
            elif is_terminating(pod) and not is_terminating(self.pods[name]):
                kubernetes("DELETE", path_of(pod))
            else:
                kubernetes("PATCH", path_of(pod), {"metadata": {"labels": pod["metadata"]["labels"]}})
            self.pods[name] = pod
        if not wait_for(lambda: all(map(is_running, live_pods().values())), 150):
            raise TimeoutError(f"the pods {[name for name, pod in live_pods().items() if not is_running(pod)]} do not start")
        live = live_pods()
        self.addresses |= {pod["status"]["podIP"]: live[name]["status"]["podIP"] for name, pod in wanted.items()}

    def manifest_of(self, pod: Json) -> Json:
        made = copy.deepcopy({key: value for key, value in pod.items() if key != "status"})
        del made["metadata"]["uid"]
        if not self.has_mesh:
            del made["metadata"]["annotations"]
        spec = made["spec"]
        spec["nodeName"] = self.nodes[spec["nodeName"]]
        spec["terminationGracePeriodSeconds"] = 900
        spec["volumes"] = [{"name": "drawn", "hostPath": {"path": str(self.shared)}}]
        for container in spec["containers"] + spec["initContainers"]:
            container["volumeMounts"] = [{"name": "drawn", "mountPath": "/drawn"}]
        return made

    def apply_services(self, wanted: dict[str, Json]) -> None:
        for name, old in list(self.services.items()):
            if name not in wanted or any(wanted[name]["spec"][key] != old["spec"][key] for key in ("clusterIP", "type", "ports")):
                kubernetes("DELETE", path_of(self.services.pop(name)))
        for name, service in wanted.items():
            spec = {key: value for key, value in service["spec"].items() if not key.startswith("clusterIP") or value == "None"}
            made = {**service, "spec": spec}
            if name not in self.services:
                live = kubernetes("POST", folder_of(service), made)
                self.addresses[service["spec"]["clusterIP"]] = live["spec"]["clusterIP"]
            elif service != self.services[name]:
                kubernetes("PUT", path_of(service), made)
            if spec["type"] == "LoadBalancer":
                balancer = {"ingress": service["status"]["loadBalancer"].get("ingress")}
                kubernetes("PATCH", path_of(service) + "/status", {"status": {"loadBalancer": balancer}})
            self.services[name] = service

    def apply_slices(self, drawn: list[Json]) -> None:
        """An address that no pod has becomes one of the range for documentation, which the cluster cannot reach."""
        taken = {pod["status"]["podIP"] for pod in self.pods.values()}
        wanted = copy.deepcopy(drawn)
        for endpoint in (endpoint for item in wanted for endpoint in item["endpoints"]):
            address = endpoint["addresses"][0]
            endpoint["addresses"] = [self.address_of(address) if address in taken else f"192.0.2.{address.split('.')[-1]}"]
        for item in [item for item in self.slices if item not in wanted]:
            kubernetes("DELETE", path_of(item))
        for item in [item for item in wanted if item not in self.slices]:
            kubernetes("POST", folder_of(item), item)
        self.slices = wanted
