# shellcheck shell=bash
# Debian's Prometheus on loopback, and questions to it. Source this before common.sh, which leaves the directory.
files=$(realpath "$(dirname "${BASH_SOURCE[0]}")/../../api/Packaging/Monitoring")
export files

# It reads prometheus.yml.
run_prometheus() {
  prometheus --config.file=prometheus.yml --storage.tsdb.path=series --web.listen-address=127.0.0.1:9090 >prometheus.log 2>&1 &
}

prometheus_api() { curl -sS --fail-with-body -m 30 -G "http://127.0.0.1:9090/api/v1/$1" "${@:2}"; }

# returns QUERY [CONDITION]: true if the series of the answer meet the condition; without one, if there is a series with a number.
returns() { prometheus_api query --data-urlencode "query=$1" | jq -e ".data.result | ${2:-any(.value[1] != \"NaN\")}"; }
