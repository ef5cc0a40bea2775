#!/usr/bin/env bash
# Unpacks the archive for x64, and runs it under the name consul.
here=$(dirname "$(realpath "$0")")
# shellcheck source=job.sh
source "$here/job.sh"
# shellcheck source=../Neighbours/common.sh
source "$here/../Neighbours/common.sh"

check "the archive unpacks" tar -xzf "$(released 'praetor_*_linux_x64.tar.gz')"
check "it has licence, unit, configuration and monitoring files" \
  ls praetor/{LICENSE,consul.service,consul.d/consul.hcl,monitoring/{alerts.yml,dashboard.json},chart/Chart.yaml}
check "it has the sandbox and the manual" ls praetor/{10-hardening.conf,praetor.1,doc/{Guides/install,Manual/changelog,Reference/cli}.md}
check "it has the notices" has_native_notices praetor/NOTICES.txt
server_config >server.hcl
main_job praetor/consul agent -config-dir=praetor/consul.d -config-file=server.hcl -data-dir=data
