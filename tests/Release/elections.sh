#!/usr/bin/env bash
# Lets Prometheus scrape the health of services at three servers, while their leader is killed and while they have none.
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/prometheus.sh"
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/../Neighbours/common.sh"

start_server() {
  "$PRAETOR_BINARY" agent -server -bootstrap-expect=3 -node="s$1" -bind="127.0.0.$1" -client="127.0.0.$1" -data-dir="s$1" \
    -retry-join=127.0.0.2 -retry-join=127.0.0.3 -hcl="acl { $acl, tokens { initial_management = \"$management\" } }" >>"s$1.log" 2>&1 &
  echo $! >"s$1.pid"
}

start_agents() {
  for number in 2 3 4; do start_server "$number"; done
  eventually ask_server GET acl/token/self
  "$PRAETOR_BINARY" agent -node=client -bind=127.0.0.1 -retry-join=127.0.0.2 -data-dir=client \
    -hcl="acl { $acl, tokens { agent = $(agent_token client) } }" >client.log 2>&1 &
  eventually answers catalog/nodes 'length == 4'
  for id in well-1 down-1 half-1 half-2 gone-1; do
    api PUT agent/service/register "{\"ID\": \"$id\", \"Name\": \"${id%-*}\", \"Check\": {\"TTL\": \"1h\", \"Status\": \"passing\"}}"
  done
  eventually answers 'health/services?passing&filter=Node.Node==client' 'length == 5'
}

start_prometheus() {
  token service-health 'service_prefix "" { policy = "read" } node_prefix "" { policy = "read" }' >services.token
  cat >prometheus.yml <<END
global: {scrape_interval: 1s, evaluation_interval: 1s}
rule_files: [$files/alerts.yml]
scrape_configs:
  - job_name: service-health-dc1
    metrics_path: /v1/health/metrics
    authorization: {type: Bearer, credentials_file: services.token}
    static_configs: [{targets: ["127.0.0.2:8500", "127.0.0.3:8500", "127.0.0.4:8500"]}]
END
  run_prometheus
  eventually returns 'count_over_time(job_service:serving:sum[1m]) > 3' 'length == 5'
}

hurt_services() {
  api PUT agent/check/fail/service:down-1
  api PUT agent/check/fail/service:half-1
  api PUT agent/service/deregister/gone-1
}

# The value of each alert's series is the time at which it began. The servers' own service does lose instances.
alerts() {
  prometheus_api query --data-urlencode 'query=ALERTS_FOR_STATE{service=~".+", service!="consul"}' |
    jq -r '.data.result[] | "\(.metric.alertname) \(.metric.service) \(.value[1])"' | sort
}

alerts_have_begun() {
  alerts >began.txt
  diff <(cut -d ' ' -f 1,2 began.txt) <(printf '%s\n' 'PraetorServiceDown down' 'PraetorServiceLostHalf half' 'PraetorServiceVanished gone')
}

alerts_are_unchanged() {
  diff began.txt <(alerts)
  returns 'count_over_time(ALERTS{service="well"}[1h])' 'length == 0'
}

# kill_leader: the number of that server goes to killed.txt.
kill_leader() {
  api GET status/leader | jq -er 'capture("(?<number>[0-9]):").number' >killed.txt
  kill -KILL "$(<"s$(<killed.txt).pid")"
}

targets_answer() { eventually returns 'max_over_time(up[3s]) == 1 and min_over_time(up[3s]) == 1' "length == $1"; }

check "three servers and a client agent with four services start" start_agents
check "Prometheus scrapes the servers" start_prometheus
check "one service fails, one by half, and one is deregistered" hurt_services
check "each gets its alert" eventually alerts_have_begun

check "the leader is killed" kill_leader
first=$(<killed.txt)
check "the two others answer" targets_answer 2
check "no alert has begun or ended" alerts_are_unchanged

check "the next leader is killed" eventually kill_leader
check "no server answers" eventually returns 'max(max_over_time(up[5s])) == 0'
check "which has an alert of its own" returns 'ALERTS{alertname="PraetorServiceHealthUnknown"}'
check "no other has begun or ended" alerts_are_unchanged

start_server "$first"
start_server "$(<killed.txt)"
check "all answer again" targets_answer 3
check "and the alerts are still the same" alerts_are_unchanged
