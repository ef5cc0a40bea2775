#!/usr/bin/env bash
# Runs the zip for Windows under Wine, as a client and as a server beside a Linux server, with gossip key and ACLs. Needs wine and unzip.
# Wine 8 cannot load a private key for .NET, so TLS is tried only where the Windows side shows no certificate, and the mesh not at all.
# shellcheck source=job.sh
source "$(dirname "$0")/job.sh"
# shellcheck source=../Neighbours/common.sh
source "$(dirname "$0")/../Neighbours/common.sh"

gossip_key=$(praetor keygen)

# Drive D: is the folder d. Wine must not offer to download Mono or Gecko; appwiz.cpl does that. .NET itself needs mscoree.
install_wine() {
  mkdir d
  unzip -q "$(released 'praetor_*_windows_x64.zip')" -d d
  has_notices d/praetor/NOTICES.txt '^Microsoft\.NETCore\.App\.Runtime\.win-x64 ' zlib-ng
  WINEDLLOVERRIDES+=';mscoree=' wineboot --init
  ln -s "$PWD/d" "$WINEPREFIX/dosdevices/d:"
  wine winecfg -v win10
  wineserver --wait
}

consul() { CONSUL_HTTP_TOKEN=$management wine 'D:\praetor\consul.exe' "$@"; }

# prints TEXT COMMAND...: true if the command succeeds and its output has the text.
prints() {
  local output
  output=$("${@:2}" 2>&1) || { echo "$output"; return 1; }
  grep -F -- "$1" <<<"$output" || { echo "$output"; return 1; }
}

# refuses TEXT COMMAND...: true if the command fails and its output has the text.
refuses() {
  local output
  if output=$("${@:2}" 2>&1); then return 1; fi
  grep -F -- "$1" <<<"$output" || { echo "$output"; return 1; }
}

# windows_config NAME: what both Windows agents have in common. They take turns at 127.0.0.1: Wine cannot bind UDP to other 127.x.
windows_config() {
  cat <<END
node_name = "$1"
bind_addr = "127.0.0.1"
data_dir = "D:/data/$1"
retry_join = ["127.0.0.2"]
encrypt = "$gossip_key"
connect { enabled = false }
acl { $acl, tokens { agent = "$management", dns = "$management" } }
END
}

start_linux_server() {
  praetor tls ca create
  praetor tls cert create -server
  cp consul-agent-ca.pem d/ca.pem
  mkdir other
  (cd other && praetor tls ca create)
  cp other/consul-agent-ca.pem d/other-ca.pem
  server_config | sed 's/127.0.0.1/127.0.0.2/' >server.hcl
  "$PRAETOR_BINARY" agent -config-file=server.hcl -client=127.0.0.2 -data-dir=server -encrypt="$gossip_key" \
    -hcl='connect { enabled = false }' -hcl='addresses { https = "127.0.0.1" }' -hcl='ports { https = 8501 }' \
    -hcl='tls { defaults { cert_file = "dc1-server-consul-0.pem", key_file = "dc1-server-consul-0-key.pem" } }' >server.log 2>&1 &
  eventually ask_server GET acl/token/self
}

service_is() { prints "$2" wine sc query "$1"; }

# The client verifies the server, so all that it does below goes through TLS.
install_client() {
  mkdir d/config
  windows_config client >d/config/consul.hcl
  cat >>d/config/consul.hcl <<'END'
log_file = "D:\\logs\\"
enable_script_checks = true
disable_remote_exec = false
tls { internal_rpc { ca_file = "D:/ca.pem", verify_outgoing = true, verify_server_hostname = true } }
watches = [{ type = "key", key = "watched", args = ["cmd", "/C", "find \"watched\" > D:\\watched.txt"] }]
END
  sed -i "s|key = \"watched\"|&, token = \"$management\"|" d/config/consul.hcl
  ln -s d/logs/consul.log client.log
  wine sc create consul binPath= 'D:\praetor\consul.exe agent -config-dir=D:/config'
  wine sc start consul
}

member_is() { ask_server GET agent/members | jq -e --arg name "$1" ".[] | select(.Name == \$name) | .Status == $2"; }

# check_becomes NAME DEFINITION STATUS OUTPUT: registers a check, and waits for its result.
check_becomes() {
  api PUT agent/check/register "$(jq -n --arg name "$1" "{Name: \$name, Interval: \"2s\"} + $2")"
  eventually answers agent/checks ".[\"$1\"] | .Status == \"$3\" and (.Output | contains(\"$4\"))"
  api PUT "agent/check/deregister/$1"
}

pings_are() { [ "$(pgrep -ci '^ping')" = "$1" ]; }

# The first ping outlives the cmd that has started it, so only the job object still knows it.
timeout_ends_the_tree() {
  printf '%s\r\n' '@echo off' 'cmd /C start /B ping -n 600 127.0.0.1' 'echo started' 'ping -n 600 127.0.0.1' >d/slow.cmd
  check_becomes slow '{Args: ["D:/slow.cmd"], Timeout: "8s"}' critical started &
  eventually pings_are 2
  wait $!
  eventually pings_are 0
}

watch_runs_its_handler() {
  api PUT kv/watched yes
  eventually grep -F '"Key":"watched"' d/watched.txt
}

lost_lock_ends_the_command() {
  consul lock held 'ping -n 600 127.0.0.1' >lock.out 2>&1 &
  eventually pings_are 1
  api PUT "session/destroy/$(api GET kv/held/.lock | jq -er '.[0].Session')"
  eventually pings_are 0
  wait $! || true
}

exec_runs_a_script() { printf '@echo off\r\necho script on %%OS%%\r\n' | praetor exec -node=client -wait=5s -; }

# The service may have ended before sc has seen it run.
bad_start_is_reported() {
  wine sc start broken || true
  eventually service_is broken 1066
}

stop_client() {
  wine sc stop consul
  eventually member_is client 3
  eventually service_is consul STOPPED
  tail -n 1 client.log | grep -F 'Exit code: code=0'
}

start_windows_server() { start_agent wine 'D:\praetor\praetor.exe' agent -server -config-file=D:/server.hcl; }

both_vote() { ask_server GET operator/raft/configuration | jq -e '[.Servers[] | select(.Voter)] | length == 2'; }

leader_is() { ask_server GET status/leader | jq -e ". == \"$1:8300\""; }

windows_leads() {
  leader_is 127.0.0.1 || ask_server POST operator/raft/transfer-leader
  eventually leader_is 127.0.0.1
}

snapshot_is_restored() {
  consul snapshot save D:/backup.snap
  api PUT kv/job/color red
  consul snapshot restore D:/backup.snap
  eventually key_is green
}

# Wine turns SIGINT into Ctrl-C.
interrupt_ends_the_server() {
  kill -INT "$agent_pid"
  eventually grep -F 'Caught: signal=interrupt' agent.log
  eventually grep -F 'Exit code' agent.log
}

export WINEPREFIX=$PWD/wine WINEDEBUG=-all WINEDLLOVERRIDES='appwiz.cpl,mshtml,winedbg.exe,winemenubuilder.exe='
unset DISPLAY WAYLAND_DISPLAY
check "Wine is set up" install_wine
# Services run only while Wine's own processes do, and those end with the last ordinary program.
wineserver --persistent
wine cmd < <(sleep infinity) >/dev/null 2>&1 &
eventually pgrep '^cmd'
check "consul.exe tells its version" prints Praetor consul version
check "a Linux server runs" start_linux_server
check "a command verifies HTTPS with a CA from a PEM file" \
  prints server consul members -http-addr=https://localhost:8501 -ca-file=D:/ca.pem
check "and refuses the server with another CA" \
  refuses 'unknown authority' consul members -http-addr=https://localhost:8501 -ca-file=D:/other-ca.pem

check "sc creates and starts a client" install_client
check "it joins" eventually answers catalog/nodes 'length == 2'
check "it refuses a write without a token" refuses 403 curl -sS --fail -X PUT http://127.0.0.1:8500/v1/kv/anonymous
job_before_restart
check "a script check passes" check_becomes good '{Args: ["cmd", "/C", "echo \"a  b\" %OS%"]}' passing '\"a  b\" Windows_NT'
check "exit code 1 is a warning, with standard error" check_becomes weak '{Args: ["cmd", "/C", "echo weak 1>&2 & exit 1"]}' warning weak
check "a missing program is critical" check_becomes lost '{Args: ["no-such-program"]}' critical 'not found in %PATH%'
check "a timeout ends all that a script has started" timeout_ends_the_tree
check "a watch runs its handler" watch_runs_its_handler
check "os_service passes for a running service" check_becomes runs '{OSService: "consul"}' passing 'is healthy'
check "sc creates a service with a bad configuration" wine sc create broken binPath= 'D:\praetor\consul.exe agent -config-dir=D:/none'
check "os_service is critical for a stopped service" check_becomes stands '{OSService: "broken"}' critical 'service status: Stopped'
check "and warns of an unknown one" check_becomes unknown '{OSService: "none"}' warning 'error accessing service'
check "a service that cannot start reports a failure" bad_start_is_reported
check "lock runs a line in cmd" prints 'held true' consul lock free 'echo held %CONSUL_LOCK_HELD%'
check "a lost lock ends the command" lost_lock_ends_the_command
check "exec from Linux runs a line" prints 'line on Windows_NT' praetor exec -node=client -wait=5s 'echo line on %OS%'
check "and a script" prints 'script on Windows_NT' exec_runs_a_script
check "sc stop makes the client leave" stop_client
check "sc starts it again" wine sc start consul
job_after_restart
check "the web service is removed from the client" api PUT agent/service/deregister/web
check "sc stops it again" stop_client

windows_config windows >d/server.hcl
mkdir d/backups
echo 'snapshot_agent { snapshot { interval = "10s" } local_storage { path = "D:/backups" } }' >>d/server.hcl
start_windows_server
check "a Windows server becomes a voter" eventually both_vote
check "and the leader" windows_leads
job_before_restart
check "it saves and restores a snapshot" snapshot_is_restored
check "it takes a scheduled backup" eventually compgen -G 'd/backups/*.snap'
check "a second agent is refused its data directory" refuses 'cannot lock the data directory' consul agent -config-file=D:/server.hcl
kill -KILL "$agent_pid"
wait "$agent_pid" 2>/dev/null || true
start_windows_server
job_after_restart
check "Ctrl-C ends it" interrupt_ends_the_server
