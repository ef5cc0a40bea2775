#!/usr/bin/env bash
# Prints the figures of gossip for a pool of a size. Build first: dotnet build tests/Engine -c Release
set -euo pipefail

if [[ ! ${1:-} =~ ^[1-9][0-9]{1,4}$ ]] || (($1 < 50 || $1 > 20000)); then
    echo "usage: $0 MEMBERS [SEED [SECONDS_OF_LOSS]], with 50 to 20000 members" >&2
    exit 2
fi

cd "$(dirname "$0")/../../../.."
export PRAETOR_GOSSIP_SIZE=$1 PRAETOR_GOSSIP_SEED=${2:-1} PRAETOR_GOSSIP_LOSS_SECONDS=${3:-}
# The state of 10,000 members is a large object by default, and large objects trigger full collections.
export DOTNET_GCLOHThreshold=0x3F0000 DOTNET_GCgen0size=0x10000000 DOTNET_gcConcurrent=0
# The test project turns profile-guided compilation off, but a long run gains from it.
export DOTNET_TieredPGO=1
exec dotnet .artifacts/bin/Praetor.Engine.Tests/release/Praetor.Engine.Tests.dll -noLogo -noColor -showLiveOutput \
    -method '*.GossipSimulationTests.Figures_*'
