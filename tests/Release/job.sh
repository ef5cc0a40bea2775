# shellcheck shell=bash
# The main job, which every kind of release must do. Source it before ../Neighbours/common.sh, which changes the directory.
# It asks the agent at $agent (127.0.0.1), on ports 8500 and 8600.

# released PATTERN: prints the one file of the release with such a name.
released() {
  local files
  mapfile -t files < <(compgen -G "$PRAETOR_RELEASE/$1")
  [ ${#files[@]} = 1 ] || { echo "$PRAETOR_RELEASE has ${#files[@]} files named $1" >&2; return 1; }
  echo "${files[0]}"
}

# has_notices FILE [PATTERN...]: the file names our libraries, Envoy's schema and each pattern, and has the texts of their licences.
has_notices() {
  local pattern
  for pattern in '^Google\.Protobuf [0-9]' '^Envoy API$' 'TERMS AND CONDITIONS FOR USE' 'Redistribution and use in source' "${@:2}"; do
    grep -qE -- "$pattern" "$1" || { echo "$1 lacks $pattern"; return 1; }
  done
}

has_native_notices() { has_notices "$1" '^Microsoft\.NETCore\.App\.Runtime\.NativeAOT\.' '^Microsoft\.AspNetCore\.App\.' zlib-ng; }

# Prints the configuration of a single server with default deny. It has no data_dir.
# shellcheck disable=SC2154  # common.sh sets acl and management
server_config() {
  cat <<END
server = true
bootstrap_expect = 1
node_name = "server"
bind_addr = "127.0.0.1"
acl { $acl, tokens { initial_management = "$management", agent = "$management", dns = "$management" } }
END
}

register_web() {
  api PUT agent/service/register '{"Name": "web", "Address": "10.1.2.3", "Port": 8080,
    "Check": {"HTTP": "http://'"${agent:-127.0.0.1}"':8500/v1/status/leader", "Interval": "1s"}}'
}

web_passes() { answers 'health/service/web?passing' '.[0].Checks | any(.ServiceName == "web")'; }

web_resolves() { [ "$(dig +short +time=2 +tries=1 "@${agent:-127.0.0.1}" -p 8600 web.service.consul A)" = 10.1.2.3 ]; }

key_is() { [ "$(api GET 'kv/job/color?raw')" = "$1" ]; }

write_key() {
  api PUT kv/job/color blue
  key_is blue
}

# A query that did not block would answer with the old value.
blocking_query() {
  local index query
  index=$(api GET kv/job/color | jq -e '.[0].ModifyIndex')
  api GET "kv/job/color?raw&index=$index&wait=25s" >blocked.out &
  query=$!
  sleep 1
  api PUT kv/job/color green
  wait "$query"
  [ "$(cat blocked.out)" = green ]
}

job_before_restart() {
  check "the agent has a leader" eventually answers catalog/nodes 'length > 0'
  check "a service is registered" register_web
  check "its HTTP check passes" eventually web_passes
  check "DNS finds it" eventually web_resolves
  check "a key is written and read" write_key
  check "a blocking query gets the next value" blocking_query
}

job_after_restart() {
  check "the key is there after a restart" eventually key_is green
  check "so is the service" eventually web_passes
  check "and DNS finds it" eventually web_resolves
}

# start_agent COMMAND...: the command must become the agent, or pass SIGTERM on to it.
start_agent() {
  "$@" >>agent.log 2>&1 &
  agent_pid=$!
}

# A server that stops without leaving ends with 1, as Consul's does.
stop_agent() {
  local status=0
  kill -TERM "$agent_pid"
  wait "$agent_pid" || status=$?
  check "SIGTERM ends the agent" test "$status" -le 1
}

# main_job COMMAND...: the whole job, with the agent that the command starts.
main_job() {
  start_agent "$@"
  job_before_restart
  stop_agent
  start_agent "$@"
  job_after_restart
  stop_agent
}
