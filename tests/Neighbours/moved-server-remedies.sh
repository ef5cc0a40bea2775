# shellcheck shell=bash
# For moved-federation.sh: the findings about the quorum and about a new server, in the manner of moved-remedies.sh.
# shellcheck disable=SC2029,SC2033  # ssh is a function here

leave() { ssh "$1" praetor leave "-token=$(<cluster/management.token)" && eventually has_ended "$1"; }
cut_off() { block "$1" 'ip saddr 10.0.0.1-10.0.0.3 meta l4proto tcp'; }
is_caught_up() { tells s1 'Findings: 0 critical, 1 warning. WARNING disk'; }

# It hears neither the servers nor c1.
start_alone() { block c2 'ip saddr 10.0.0.1-10.0.0.11' && ssh c2 systemctl restart consul; }

# lose_files PATH...: s3 starts without them.
lose_files() {
  ssh s3 systemctl stop consul
  ssh s3 "cd /opt/consul && rm -rf $*"
  start s3
}

# The link needs two minutes for these writes.
slow_network() {
  start_afresh s3
  tc qdisc add dev s3 root tbf rate 4mbit burst 32k latency 20ms
  write_keys 600 100000
}

of_quorum() {
  remedy c2 'Running, but cut off from the leader' 'cut_off s3' 'open_ports s3'
  remedy c2 'which is enough' 'cut_off s1; cut_off s2; cut_off s3' 'open_ports s1; open_ports s2; open_ports s3'
  remedy s1 'There is no leader' 'end_agent s2 KILL; end_agent s3 KILL' 'start s2; start s3'
  remedy c2 'No server answers this agent' 'block c2 "tcp sport 8300"' 'open_ports c2'
  remedy c2 'No server can check the token' 'block c2 "tcp sport 8300"; ssh c2 systemctl restart consul' 'open_ports c2'
  remedy c2 'This agent knows no server' start_alone 'open_ports c2'
  remedy s1 'Far behind the leader' slow_network 'tc qdisc delete dev s3 root'
  check "the keys are deleted" praetor kv delete -recurse filler/
  remedy s1 'of the 5 expected' 'praetor operator autopilot set-config -min-quorum=5' 'praetor operator autopilot set-config -min-quorum=3'
}

of_lost_data() {
  local log='praetor-move/raft/*'
  remedy s1 'a part of its Raft log or its vote was gone' "lose_files '$log'" 'eventually is_caught_up; restart s3'
  remedy s1 'cannot vote until a leader exists' "end_agent s2 KILL; lose_files '$log'" 'start s2; eventually is_caught_up; restart s3'
  remedy s1 'running with a new id' "end_agent s2 KILL; lose_files '$log' node-id praetor-move/node-id" 'start s2'
}

# The new server s6 gets the files of s3, and the certificate of c2.
join_with_certificate_of_client() {
  rm s6/etc/consul.d/*
  cp -a s3/etc/consul.d/. s6/etc/consul.d
  setting s6 "acl { tokens { agent = \"$(node_token_for s6)\" } }"
  give s6 c2/etc/consul.d/agent.pem c2/etc/consul.d/agent-key.pem
  start s6
}

of_new_server() {
  check "s6 gets a machine" add_machine s6
  remedy s1 'claims to be a server, but cannot be verified' join_with_certificate_of_client 'give_certificate s6 365; restart s6'
  check "s6 can leave" leave s6
}
