#!/usr/bin/env bash
# Lets Debian's Prometheus scrape a cluster with access control, and gives it the alert rules and the queries of the dashboard.
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/prometheus.sh"
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/../Neighbours/common.sh"

settings='telemetry { prometheus_retention_time = "60s", disable_hostname = true }'

start_agents() {
  praetor tls ca create
  praetor tls cert create -server
  start_cluster "$settings
    tls { https { ca_file = \"consul-agent-ca.pem\", cert_file = \"dc1-server-consul-0.pem\", key_file = \"dc1-server-consul-0-key.pem\" } }
    snapshot_agent { local_storage { path = \"$PWD/server/backups\" } }" "$settings, connect { proxy = \"built-in\" }"
}

# web calls api, through built-in proxies.
send_traffic() {
  api PUT config '{"Kind": "service-defaults", "Name": "api", "Protocol": "http"}'
  praetor intention create web api
  mkdir www
  python3 -m http.server -b 127.0.0.1 -d www 9000 >www.log 2>&1 &
  api PUT agent/service/register '{"Name": "api", "Port": 9000, "Connect": {"SidecarService": {}}}'
  api PUT agent/service/register '{"Name": "web", "Port": 8080,
    "Connect": {"SidecarService": {"Proxy": {"Upstreams": [{"DestinationName": "api", "LocalBindPort": 9191}]}}}}'
  eventually curl -fsS -m 5 http://127.0.0.1:9191/
}

start_prometheus() {
  token prometheus 'agent_prefix "" { policy = "read" }' >scrape.token
  token service-health 'service_prefix "" { policy = "read" } node_prefix "" { policy = "read" }' >services.token
  cat >prometheus.yml <<END
global: {scrape_interval: 1s, evaluation_interval: 1s}
rule_files: [$files/alerts.yml]
scrape_configs:
  - job_name: praetor-dc1
    metrics_path: /v1/agent/metrics
    params: {format: [prometheus]}
    authorization: {type: Bearer, credentials_file: scrape.token}
    static_configs: [{targets: ["127.0.0.1:8500", "127.0.0.2:8500"]}]
  - job_name: service-health-dc1
    metrics_path: /v1/health/metrics
    authorization: {type: Bearer, credentials_file: services.token}
    static_configs: [{targets: ["127.0.0.1:8500"]}]
END
  run_prometheus
  eventually returns 'up == 1' 'length == 3'
}

dashboard_has_data() {
  local query
  jq -er '.panels[].targets[].expr | gsub("\\$job"; "praetor-dc1") | gsub("\\$services"; "service-health-dc1")' \
    "$files/dashboard.json" >queries.txt
  # One panel has only services with an alert.
  api PUT agent/service/register '{"Name": "late", "Check": {"TTL": "1h"}}'
  while read -r query; do eventually returns "$query"; done <queries.txt
  api PUT agent/check/pass/service:late
}

rules_are_evaluated() { prometheus_api rules | jq -e '[.data.groups[].rules[].health] | unique == ["ok"]'; }

# A pending alert would fire some minutes later. Only the time of a sync depends on the machine's load.
is_quiet() { returns 'ALERTS{alertname!~"PraetorSlow.*"} or ALERTS{alertstate="firing"}' 'debug | length == 0'; }

check "promtool accepts the rules" promtool check rules "$files/alerts.yml"
check "their tests pass" promtool test rules "$files/alerts.test.yml"
check "a server with TLS and backups, and a client agent start" start_agents
check "traffic passes through the mesh" send_traffic
check "Prometheus scrapes both with a token for agent:read" start_prometheus
check "every query of the dashboard returns a number" dashboard_has_data
check "every rule is evaluated" eventually rules_are_evaluated
check "a healthy cluster has no alert" eventually is_quiet

kill -KILL "$(<client.pid)"
check "a killed agent is noticed by Prometheus" eventually returns 'ALERTS{alertname="PraetorAgentDown"}'
check "and by the cluster" eventually returns 'ALERTS{alertname="PraetorMembersFailed"}'
start_client "$settings"
check "both alerts end when it is back" eventually is_quiet
