#!/usr/bin/env bash
# How quick the web UI is with 10,000 services and 100,000 keys (api/Reference/ui.md 6), or the pictures of its guide. Needs chromium.
# "outage" measures the overview of 100,000 instances. PRAETOR_BINARY names a native binary for the agent.
#   load/ui.sh [outage | pictures]
set -eu
cd "$(dirname "$0")/.."
dotnet build tests/Browser -c Release -v q --nologo >/dev/null
run() { .artifacts/bin/Praetor.Browser.Tests/release/Praetor.Browser.Tests -noLogo -noColor -explicit only -class "$1" -showLiveOutput; }
if [ "${1:-}" = pictures ]; then
  mkdir -p api/Guides/pictures
  run '*.Pictures'
elif [ "${1:-}" = outage ]; then
  run '*.OutageFigures' | sed -n 's/.*\[OUTPUT\] //p'
else
  run '*.Figures' | sed -n 's/.*\[OUTPUT\] //p'
fi
