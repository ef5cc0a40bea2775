"""Prints what the programs did and what the checker found."""

from collections import Counter, defaultdict

import checker

EXAMPLES = 4


def show(run, findings, origin):
    done = Counter(event["op"] for event in run.events if checker.succeeded(event))
    print("done:", ", ".join(f"{count} {op}" for op, count in sorted(done.items())))
    allowed, violations = defaultdict(list), defaultdict(list)
    for found in findings:
        (allowed[found.allowance] if found.allowance else violations[found.kind]).append(found)
    for allowance, group in sorted(allowed.items()):
        print(f"allowed: {allowance}: {len(group)}")
    for kind, group in sorted(violations.items()):
        print(f"violation: {kind}: {len(group)}, at {', '.join(sorted({found.host for found in group}))}")
        for found in group[:EXAMPLES]:
            print("   ", line(found, origin))


def line(found, origin):
    return f"{found.time - origin:6.1f} s  {found.host} {found.text}"


def save(path, findings, origin):
    path.write_text("".join(f"{line(found, origin)} [{found.kind}; {found.allowance or 'VIOLATION'}]\n" for found in findings))


def show_logs(directory):
    for path in sorted(directory.glob("*.log")):
        if lines := path.read_text(errors="replace").splitlines()[-3:]:
            print(f"--- {path.name}", *lines, sep="\n")
