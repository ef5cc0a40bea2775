"""Runs a drawn application without and then with the mesh, and compares where each call arrives and which pods are ready.

Usage: generated.py SEED.json STEPS [FAULT...], in the directory of a story. It fails if it finds a fault. If faults are named, it fails
unless it finds each of them. tests/Api/Integrations/Kubernetes/Applications/README.md explains the file and the faults.
"""

import json
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from drawn import Deployment, Json, create_namespaces, wait_for

FAILS = "fails"

# With this many calls for each endpoint, one of them is missed about once in 3,000 times. The call is then repeated.
CALLS_PER_CHOICE = 8

# How often the calls that differ are made, while kube-proxy and the sidecars catch up.
ROUNDS = 4

Judge = Callable[[Json, set[str]], set[str]]


def places_in(answers: set[str]) -> set[str]:
    return {answer.split()[0] for answer in answers}


def judge_plain(call: Json, answers: set[str]) -> set[str]:
    """The real Kubernetes must do what the model of it says, so that the promises hold for the real one."""
    seen = places_in(answers)
    is_right = len(seen) == 1 and seen <= set(call["plain"]) if call["hasAffinity"] else seen == set(call["plain"])
    return set() if is_right else {"WrongModel"}


def fault_at(call: Json, place: str) -> str | None:
    promises: dict[str, str] = call["promises"]
    if not promises:
        return "FromNowhere"
    if place not in promises:
        return "WrongPort" if place.split(":")[0] in {each.split(":")[0] for each in promises} else "WrongPod"
    return {"Denied": "DeniedPasses", "Closed": "LoopbackOpen"}.get(promises[place])


def judge_mesh(call: Json, answers: set[str]) -> set[str]:
    seen = places_in(answers)
    faults = {fault for place in seen - {FAILS} if (fault := fault_at(call, place))}
    if any(answer.endswith(" 127.0.0.1") for answer in answers):
        faults.add("CallerIsLocalhost")
    if call["hasAffinity"] and len(seen) > 1:
        faults.add("NoAffinity")
    if not seen.issuperset(call["due"]) or (FAILS in seen and not call["mayFail"]):
        faults.add("LostWithinAccount" if call["isWithinAccount"] else "Lost")
    return faults


def make_calls(run: Deployment, calls: dict[int, Json]) -> dict[int, set[str]]:
    """Returns the different answers of each call."""

    def times_of(call: Json) -> int:
        return 1 if call["choices"] == 1 else CALLS_PER_CHOICE * int(call["choices"])

    def call_from(pod: str) -> list[str]:
        lines = [
            f"{number} {run.address_of(call['address'])} {call['port']} {call['path']} {times_of(call)}\n"
            for number, call in calls.items()
            if call["caller"] == pod
        ]
        space = run.pods[pod]["metadata"]["namespace"]
        command = ["kubectl", "-n", space, "exec", "-i", pod, "-c", "app", "--", "/drawn/stand-in", "call"]
        return subprocess.run(command, input="".join(lines), stdout=subprocess.PIPE, text=True, check=True).stdout.splitlines()

    answers: dict[int, set[str]] = {number: set() for number in calls}
    with ThreadPoolExecutor(4) as pool:
        for printed in pool.map(call_from, {call["caller"] for call in calls.values()}):
            for line in printed:
                number, answer = line.split(" ", 1)
                answers[int(number)].add(answer)
    return answers


def check_step(run: Deployment, step: Json, judge: Judge) -> list[tuple[str, str]]:
    """Returns each fault with its description. A denied call that passes is never repeated: a rarer leak would then go unseen."""
    wait_for(lambda: not run.wrongly_ready(), 30)
    calls = dict(enumerate(step["calls"]))
    found: dict[int, list[tuple[str, str]]] = {}
    for _ in range(ROUNDS):
        time.sleep(2 if calls else 0)
        for number, answers in make_calls(run, calls).items():
            call = calls[number]
            wanted = call["promises" if run.has_mesh else "plain"]
            text = f"{call['caller']} -> {call['address']}:{call['port']}{call['path']} has {sorted(answers)}, for {wanted}"
            faults = judge(call, answers) if answers else {"NotCalled"}
            found[number] = [(fault, text) for fault in faults]
            if not faults or "DeniedPasses" in faults:
                del calls[number]
    return [each for faults in found.values() for each in faults] + [("WrongReadiness", pod) for pod in run.wrongly_ready()]


def run_steps(seed: Json, steps: int, shared: Path, has_mesh: bool) -> set[str]:
    run = Deployment(seed["nodes"], shared, has_mesh)
    kinds: set[str] = set()
    try:
        for step in seed["steps"][:steps]:
            began = time.monotonic()
            run.apply(step)
            found = check_step(run, step, judge_mesh if has_mesh else judge_plain)
            print(f"seed {seed['seed']} {'with' if has_mesh else 'without'} the mesh, {step['description']}: {len(run.pods)} pods, "
                  f"{len(step['calls'])} calls, {len(found)} faults, {time.monotonic() - began:.0f} s", flush=True)
            for kind in sorted({kind for kind, _ in found}):
                texts = [text for each, text in found if each == kind]
                print(f"  {kind}, {len(texts)} times:", *texts[:3], sep="\n    ", flush=True)
                kinds.add(kind)
    finally:
        run.remove()
    return kinds


def main() -> int:
    seed = json.loads(Path(sys.argv[1]).read_text())
    steps = int(sys.argv[2])
    expected = set(sys.argv[3:])
    create_namespaces()
    with tempfile.TemporaryDirectory() as name:
        shared = Path(name)
        shared.chmod(0o755)
        subprocess.run(["gcc", "-Os", "-static", "-o", shared / "stand-in", Path(__file__).with_name("stand-in.c")], check=True)
        if run_steps(seed, steps, shared, has_mesh=False):
            return 1
        found = run_steps(seed, steps, shared, has_mesh=True)
    return int(not expected <= found if expected else bool(found))


if __name__ == "__main__":
    sys.exit(main())
