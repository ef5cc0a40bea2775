#!/usr/bin/env bash
# Follows api/Guides/production.md on five machines. ../Neighbours/runbooks.sh goes on with its backups.
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/../Neighbours/machines.sh"

tokens_work() {
  local host
  at c1 POST query "{\\\"Name\\\": \\\"near\\\", \\\"Service\\\": {\\\"Service\\\": \\\"api\\\"}}"
  for host in "${servers[@]}" c1 c2; do
    eventually has_synced "$host"
    eventually resolves "$host" api.service.consul
  done
  resolves c2 near.query.consul
}

visitors_see_nothing() {
  secret='' is '{}' at c1 GET catalog/services
  secret='' is '[]' at c1 GET internal/ui/nodes
  secret='' fails at c1 GET kv/color
  is '[]' curl -sSf --cacert cluster/consul-agent-ca.pem https://s2:8501/v1/catalog/nodes
}

metrics_are_served() {
  curl -sSf --cacert cluster/consul-agent-ca.pem -H "Authorization: Bearer $(<cluster/metrics.token)" \
    'https://s3:8501/v1/agent/metrics?format=prometheus' | grep '^consul_backup_age'
}

own_token_is_narrow() {
  local secret
  secret=$(sed -n 's/^ *agent = "\(.*\)"/\1/p' c1/etc/consul.d/consul.init.hcl)
  at c1 PUT catalog/deregister '{\"Node\": \"c1\", \"CheckID\": \"none\"}'
  fails at c1 PUT catalog/deregister '{\"Node\": \"c2\"}'
}

set_up_production
check "the page has at most ten commands beside copying" test "$(find steps/production/{Write,Start,A} -name '??' | wc -l)" -le 10
check "all agents register and answer DNS with their first tokens" tokens_work
check "a visitor without a token sees nothing" visitors_see_nothing
check "the token for Prometheus reads the metrics" metrics_are_served
follow production What
check "a client's own token cannot change another node" own_token_is_narrow
