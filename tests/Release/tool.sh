#!/usr/bin/env bash
# Installs the .NET tool from the release's folder, with no network, and runs it.
here=$(dirname "$(realpath "$0")")
# shellcheck source=job.sh
source "$here/job.sh"
# shellcheck source=../Neighbours/common.sh
source "$here/../Neighbours/common.sh"

export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 DOTNET_CLI_WORKLOAD_UPDATE_NOTIFY_DISABLE=1 DOTNET_GENERATE_ASPNET_CERTIFICATE=false
# Packages are cached by version, and another build may have had the same.
export DOTNET_CLI_HOME=$PWD NUGET_PACKAGES=$PWD/packages
check "the tool installs" dotnet tool install Praetor.Tool --source "$PRAETOR_RELEASE" --tool-path tool
check "it has the notices" has_notices tool/.store/praetor.tool/*/praetor.tool/*/NOTICES.txt
server_config >server.hcl
main_job tool/praetor agent -config-file=server.hcl -data-dir=data
