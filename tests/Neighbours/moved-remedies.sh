# shellcheck shell=bash
# For moved-federation.sh: causes one finding of the doctor after another, and carries out its remedy as printed.
# shellcheck disable=SC2029,SC2033  # ssh is a function here
: "${servers:?}" "${top:?}"

forget_keys() { ssh "$1" 'rm -f /opt/consul/praetor-move/serf/*.keyring'; }
keep() { cp "$1/etc/consul.d/$2" kept; }
correct() { cat kept >"$1/etc/consul.d/$2"; }
service_with() { setting c2 "service { name = \"db\", token = \"$(token_for "$1")\" }" && reload c2; }

use_other_key() {
  ssh c2 systemctl stop consul
  setting c2 "encrypt = \"$(praetor keygen)\""
  forget_keys c2
  start c2
}

make_other_ca() { (mkdir -p other && cd other && rm -f ./*.pem && praetor tls ca create); }

trust_other_ca() {
  keep c2 consul-agent-ca.pem
  make_other_ca
  cat other/consul-agent-ca.pem >c2/etc/consul.d/consul-agent-ca.pem
  reload c2
}

tags_of() { at s1 GET agent/members | jq -cS --arg name "$1" '.[] | select(.Name == $name) | .Tags'; }

# certify_by_other_ca HOST ROLE [HOST...]: the further hosts trust the new CA, too.
certify_by_other_ca() {
  local host before
  before=$(tags_of "$1")
  make_other_ca
  (cd other && praetor tls cert create "-$2" "-additional-dnsname=$1")
  give "$1" "other/dc1-$2-consul-0.pem" "other/dc1-$2-consul-0-key.pem"
  for host in "${@:3}" "$1"; do
    cat other/consul-agent-ca.pem >>"$host/etc/consul.d/consul-agent-ca.pem"
    reload "$host"
  done
  # The doctor's handshake sees the certificate at once, but `init -sync` only when gossip has brought the tags.
  eventually fails is "$before" tags_of "$1"
}

# new_mesh_root BITS HOURS: another size of the key makes a new root.
new_mesh_root() {
  praetor connect ca get-config |
    jq ".Config += {PrivateKeyType: \"ec\", PrivateKeyBits: $1, RootCertTTL: \"$2h\", IntermediateCertTTL: \"240h\"}" >mesh-ca.json
  praetor connect ca set-config -config-file=mesh-ca.json
}

register_checked() {
  secret=$1 at c2 PUT agent/service/register '{\"Name\": \"db\", \"Check\": {\"TTL\": \"1h\", \"Status\": \"passing\"}}'
}
is_passing() { at s1 GET "health/service/$1?passing" | jq -e 'length == 1'; }

fail_without_rights() {
  local token
  token=$(token_for db)
  register_checked "$token"
  eventually is_passing db
  set_agent_token c2 token_for other
  delete_token "$token"
  at c2 PUT agent/check/fail/service:db
}

give_rights_back() {
  set_agent_token c2 node_token_for c2
  register_checked "$(token_for db)"
}

# extend_db [EXTENSION]
extend_db() { echo "Kind = \"service-defaults\", Name = \"db\", EnvoyExtensions = [${1:-}]" | praetor config write -; }

run_proxy_without_authorizer() {
  local token target='GrpcService { Target { URI = "127.0.0.1:9192" } }'
  token=$(token_for db)
  extend_db "{ Name = \"builtin/ext-authz\", Arguments { ProxyType = \"connect-proxy\", Config { $target } } }"
  setting c2 "service { name = \"db\", port = 1, token = \"$token\", connect { sidecar_service {} } }"
  reload c2
  eventually at c2 GET agent/service/db-sidecar-proxy
  ssh c2 "praetor connect proxy -token=$token -sidecar-for=db >$top/proxy.log 2>&1 & echo \$! >$top/proxy.pid"
}

remove_proxy() {
  end_agent proxy TERM
  setting c2
  reload c2
}

interrupt_rotation() {
  mv c2.machine c2.away
  fails praetor rotate gossip -timeout=3s
  mv c2.away c2.machine
}

two_services() {
  local rest
  rest="name = \"db\", token = \"$(token_for db)\""
  setting c2 "services = [{ id = \"$1\", port = 1, $rest }, { id = \"$2\", port = 2, $rest }]"
  reload c2
}

hang_handler() {
  # shellcheck disable=SC2016  # the handler expands it
  local args='["sh", "-c", "[ -e /opt/consul/handler ] || { echo $$ >/opt/consul/handler; exec sleep 1d; }"]'
  setting c2 "watches = [{ type = \"key\", key = \"watched\", token = \"$(<cluster/management.token)\", args = $args }]"
  reload c2
  eventually test -s c2/opt/consul/handler
  praetor kv put watched changed
}

end_handler() { kill "$(<c2/opt/consul/handler)"; }
misplace_server() { at s1 PUT catalog/register '{\"Node\": \"s2\", \"Address\": \"10.0.0.77\"}'; }
set_backups_mode() { for host in "${servers[@]}"; do ssh "$host" chmod "$1" /opt/consul/backups; done; }

of_members() {
  remedy s1 'agent has failed in gossip' 'end_agent c2 KILL' 'start c2'
  remedy s1 'agent has failed in gossip' 'end_agent c2 KILL' 'praetor force-leave c2'
  start c2
  remedy s1 'voters, missing: s3' 'end_agent s3 KILL' 'start s3'
  remedy s1 'port 8301 takes no TCP connection' 'block s2 "tcp dport 8301"' 'open_ports s2'
  remedy c2 'does not answer this agent' 'block s2 "ip saddr 10.0.0.12 tcp dport 8300"' 'open_ports s2'
  remedy s1 'give a wrong address for this server' misplace_server 'sleep 45'
}

of_secrets() {
  remedy s1 'cannot be decrypted' use_other_key 'setting c2 && forget_keys c2 && restart c2'
  remedy s1 'has not ended' interrupt_rotation 'praetor rotate gossip -timeout=3s'
  remedy s1 'Client agents cannot start' \
    "setting c1 'acl { tokens { agent = \"$(token_for other)\" } }' && ssh c1 'systemctl restart consul'" 'setting c1 && restart c1'
  remedy s1 'refused the files of TLS' 'keep c2 agent.pem && echo torn >c2/etc/consul.d/agent.pem && reload c2' \
    'correct c2 agent.pem && reload c2'
  remedy s1 'refused the files of TLS' trust_other_ca 'praetor init -sync'
  remedy s1 'The certificate of tls' 'give_certificate s2 5' 'give_certificate s2 365'
}

of_authorities() {
  remedy s1 'Only the open connection works' 'certify_by_other_ca s2 server' 'praetor init -sync'
  remedy s1 "lack the CA of a server's certificate" 'certify_by_other_ca s2 server s1 s3' 'praetor init -sync'
  # The directory has no certificate for a client, so the last sentence of the remedy applies.
  remedy s1 "The leader lacks the CA of these agents' certificates" 'keep_files c2; certify_by_other_ca c2 client' 'put_back c2'
  remedy s1 'The root certificate of the mesh expires' 'new_mesh_root 384 480' 'new_mesh_root 256 87600'
  remedy s1 'The CA of tls' 'replace_ca -days=20' replace_ca
}

of_settings() {
  remedy c2 'not in effect before a restart' "setting c2 'ports { https = 8501 }' && reload c2" 'restart c2'
  remedy c2 'has no effect' "setting c2 'kubernetes { sync { tag = \"a\" } }' && restart c2" 'setting c2 && restart c2'
  remedy c2 'accepted without encryption' "setting c2 'encrypt_verify_incoming = false' && restart c2" 'setting c2 && restart c2'
  remedy c2 'lack TLS or its verification' "setting c2 'verify_server_hostname = false' && restart c2" 'setting c2 && restart c2'
  remedy c2 'ACLs allow whatever' "setting c2 'acl { default_policy = \"allow\" }' && restart c2" 'setting c2 && restart c2'
  remedy s1 'ACLs are off on 1 agent' "setting c2 'acl { enabled = false }' && restart c2" 'setting c2 && restart c2'
  remedy s1 'The last backup failed' 'set_backups_mode 500' 'set_backups_mode 700'
  remedy s1 'There has been no good backup' 'set_backups_mode 500; sleep 60' 'set_backups_mode 700'
  remedy s1 'while one of these servers leads' 'keep s3 backups.hcl; : >s3/etc/consul.d/backups.hcl; restart s3' \
    'correct s3 backups.hcl; restart s3'
}

of_registrations() {
  remedy s1 'An agent is out of sync' 'service_with other' 'service_with db'
  remedy c2 'An ID is repeated' 'two_services a a' 'two_services a b'
  remedy c2 'A watch waits for a handler' hang_handler end_handler
  remedy s1 'An ext-authz extension is left out' run_proxy_without_authorizer extend_db
  check "the proxy and its service end" remove_proxy
  remedy c2 'may still count as healthy' fail_without_rights give_rights_back
}
