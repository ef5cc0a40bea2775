# shellcheck shell=bash
# What the scripts of this folder share: isolation, checks, and a cluster with access control.
set -euo pipefail

# The script runs again as the first process of new namespaces. Its network has only loopback, and all that it starts ends with it.
if [ -z "${NEIGHBOUR_DIRECTORY:-}" ]; then
  NEIGHBOUR_DIRECTORY=$(mktemp -d)
  export NEIGHBOUR_DIRECTORY
  trap 'rm -rf "$NEIGHBOUR_DIRECTORY"' EXIT
  chmod 755 "$NEIGHBOUR_DIRECTORY"
  unshare --net --pid --fork --kill-child --mount-proc bash "$0" "$@"
  exit
fi

# shellcheck source=SCRIPTDIR/checks.sh
source "$(dirname "${BASH_SOURCE[0]}")/checks.sh"
cd "$NEIGHBOUR_DIRECTORY"
ip link set lo up
unset "${!CONSUL_@}" "${!NOMAD_@}" "${!VAULT_@}" http_proxy https_proxy all_proxy HTTP_PROXY HTTPS_PROXY ALL_PROXY
export CHECKPOINT_DISABLE=1 HOME=$PWD
# A process with id 1 ignores signals that it has no handler for.
trap 'exit 130' INT TERM
trap '[ $? = 0 ] || tail -n 15 ./*.log' EXIT

management=$(cat /proc/sys/kernel/random/uuid)
acl='enabled = true, default_policy = "deny"'

praetor() { CONSUL_HTTP_TOKEN=$management "$PRAETOR_BINARY" "$@"; }

# api METHOD PATH [BODY]: asks the client agent, with the management token.
api() { curl -sS --fail-with-body -m 30 -H "X-Consul-Token: $management" -X "$1" ${3:+-d "$3"} "http://${agent:-127.0.0.1}:8500/v1/$2"; }

ask_server() { agent=127.0.0.2 api "$@"; }

# answers PATH CONDITION: true if the client agent's answer meets a condition of jq.
answers() { api GET "$1" | jq -e "$2"; }

# token NAME RULES: prints the secret of a new token with a policy of its own.
token() {
  api PUT acl/policy "$(jq -n --arg name "$1" --arg rules "$2" '{Name: $name, Rules: $rules}')" >/dev/null
  api PUT acl/token "{\"Policies\": [{\"Name\": \"$1\"}]}" | jq -er .SecretID
}

# agent_token NODE: prints the secret of a new token for an agent, in quotes.
agent_token() { ask_server PUT acl/token "{\"NodeIdentities\": [{\"NodeName\": \"$1\", \"Datacenter\": \"dc1\"}]}" | jq -e .SecretID; }

no_errors() { ! grep -F '[ERROR]' server.log client.log; }

# start_cluster SERVER_HCL CLIENT_HCL: a server at 127.0.0.2, and at 127.0.0.1 the client agent that all programs ask.
start_cluster() {
  "$PRAETOR_BINARY" agent -server -bootstrap-expect=1 -node=server -bind=127.0.0.2 -client=127.0.0.2 -data-dir=server \
    -hcl="acl { $acl, tokens { initial_management = \"$management\" } }" -hcl="$1" >server.log 2>&1 &
  eventually ask_server GET acl/token/self
  ask_server PUT agent/token/agent "{\"Token\": $(agent_token server)}"
  start_client "$2"
}

start_client() {
  "$PRAETOR_BINARY" agent -node=client -bind=127.0.0.1 -retry-join=127.0.0.2 -data-dir=client \
    -hcl="acl { $acl, tokens { agent = $(agent_token client) } }" -hcl="$1" >>client.log 2>&1 &
  echo $! >client.pid
  eventually answers catalog/nodes 'length == 2'
}
