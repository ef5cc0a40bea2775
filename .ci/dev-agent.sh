# shellcheck shell=bash
# For scripts that source it: a development agent at a random address of the loopback network.

# start_agent BINARY FOLDER: starts it with its log in FOLDER, waits until it is ready, and sets agent_url.
# When the script ends, the agent is stopped and FOLDER is removed.
start_agent() {
  local ip=127.$((RANDOM % 200 + 20)).$((RANDOM % 250)).$((RANDOM % 250 + 1)) port=$((RANDOM % 10000 + 20000))
  agent_folder=$2
  agent_url=http://$ip:$port
  "$1" agent -dev -bind="$ip" -client="$ip" -http-port="$port" -dns-port=$((port + 1)) >"$agent_folder/agent.log" 2>&1 &
  agent_pid=$!
  trap '[ $? = 0 ] || tail -n 20 "$agent_folder/agent.log"; kill "$agent_pid" || true; wait; rm -rf "$agent_folder"' EXIT
  curl -sf --retry 20 --retry-connrefused --retry-delay 1 "$agent_url/v1/agent/ready"
}
