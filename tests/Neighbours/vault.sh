#!/usr/bin/env bash
# Vault keeps its data in Praetor, and is the CA of the mesh below a company's root. Calls cross the mesh all the time.
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/common.sh"

export VAULT_ADDR=http://127.0.0.3:8200
standby=http://127.0.0.4:8200

# start_node ADDRESS TOKEN. Without clustering, a standby answers with redirects.
start_node() {
  cat >"vault-$1.hcl" <<END
api_addr           = "http://$1:8200"
disable_clustering = true
disable_mlock      = true
storage "consul" { token = "$2" }
listener "tcp" {
  address     = "$1:8200"
  tls_disable = true
}
END
  vault server -config="vault-$1.hcl" >"vault-$1.log" 2>&1 &
  eventually curl -sf "http://$1:8200/v1/sys/seal-status"
}

start_vault() {
  local secret key
  secret=$(token vault '
    key_prefix "vault/" { policy = "write" }
    service "vault" { policy = "write" }
    agent_prefix "" { policy = "read" }
    session_prefix "" { policy = "write" }')
  start_node 127.0.0.3 "$secret"
  vault operator init -key-shares=1 -key-threshold=1 -format=json >init.json
  jq -j .root_token init.json >.vault-token
  key=$(jq -r '.unseal_keys_b64[0]' init.json)
  vault operator unseal "$key"
  eventually curl -sf "$VAULT_ADDR/v1/sys/health"
  start_node 127.0.0.4 "$secret"
  vault operator unseal -address="$standby" "$key"
  eventually answers 'health/service/vault?passing' 'map(.Service.Tags) | flatten | contains(["active", "standby"])'
}

make_company() {
  vault secrets enable -path=company -max-lease-ttl=87600h pki
  vault write -field=certificate company/root/generate/internal common_name=company key_type=ec ttl=87600h >company.pem
  for root in mesh-1 mesh-2; do
    vault secrets enable -path=$root -max-lease-ttl=43800h pki
    vault write -field=csr $root/intermediate/generate/internal common_name=$root key_type=ec >$root.csr
    vault write -field=certificate company/root/sign-intermediate csr=@$root.csr format=pem_bundle ttl=43800h >$root.pem
    vault write $root/intermediate/set-signed certificate=@$root.pem
  done
  vault policy write mesh - <<'END'
path "mesh-1/root/sign-intermediate" { capabilities = ["update"] }
path "mesh-2/root/sign-intermediate" { capabilities = ["update"] }
path "mesh-1/root/sign-self-issued" { capabilities = ["update", "sudo"] }
path "sys/mounts/signer-*" { capabilities = ["create", "update", "delete"] }
path "signer-*" { capabilities = ["create", "read", "update"] }
END
}

# register NAME PORT PROXY: a service with a sidecar, and a token for its identity alone.
register() {
  local secret
  secret=$(api PUT acl/token "{\"ServiceIdentities\": [{\"ServiceName\": \"$1\"}]}" | jq -er .SecretID)
  curl -sS --fail-with-body -H "X-Consul-Token: $secret" -X PUT http://127.0.0.1:8500/v1/agent/service/register \
    -d "{\"Name\": \"$1\", \"Address\": \"127.0.0.1\", \"Port\": $2, \"Connect\": {\"SidecarService\": {\"Proxy\": $3}}}"
}

# The protocol is tcp, so every call is a new handshake between the sidecars.
call() { [ "$(curl -sf -m 10 http://127.0.0.1:9191/)" = hello ]; }

start_traffic() {
  mkdir site
  echo hello >site/index.html
  python3 -m http.server 9001 -b 127.0.0.1 -d site >/dev/null 2>&1 &
  register api 9001 '{}'
  register web 9002 '{"Upstreams": [{"DestinationName": "api", "LocalBindPort": 9191}]}'
  praetor intention create web api
  eventually call
  while sleep 0.2; do
    if call; then echo passed; else echo "failed at $(date -u +%T)"; fi
  done >calls &
}

# configure NUMBER LOGIN: makes Vault the CA, with the standby as its address.
configure() {
  api PUT connect/ca/configuration "{\"Provider\": \"vault\", \"Config\":
    {\"Address\": \"$standby\", \"RootPKIPath\": \"mesh-$1\", \"IntermediatePKIPath\": \"signer-$1\", $2}}"
}

use_token() {
  configure 1 "\"Token\": \"$(vault token create -period=20s -policy=mesh -field=token)\""
  echo "$SECONDS" >token-made
  answers connect/ca/roots '.Roots[] | select(.Active) | [.RootCert | scan("BEGIN")] | length == 2'
}

# is_below NUMBER FILE: true if the leaf in the file has a chain through that root to the company's root.
is_below() {
  curl -sf "$VAULT_ADDR/v1/signer-$1/ca/pem" >signer.pem
  openssl verify -CAfile company.pem -untrusted "mesh-$1.pem" -untrusted signer.pem "$2"
}

# signs NUMBER SERVICE: the first request for a certificate of the service succeeds.
signs() {
  api GET "agent/connect/ca/leaf/$2" | jq -er .CertPEM >leaf.pem
  is_below "$1" leaf.pem
}

sidecars_are_below() {
  for port in 21000 21001; do
    openssl s_client -connect 127.0.0.1:$port </dev/null >sidecar.pem || true
    is_below "$1" sidecar.pem || return 1
  done
}

outlive_token() {
  while [ "$SECONDS" -lt $(($(cat token-made) + 35)) ]; do sleep 1; done
  signs 1 later
}

refuse_file() {
  configure 1 "\"AuthMethod\": {\"Type\": \"jwt\", \"Params\": {\"path\": \"$PWD/.vault-token\"}}" >refusal || true
  grep connect.vault_paths refusal
}

rotate() {
  vault auth enable approle
  vault write auth/approle/role/mesh token_policies=mesh token_period=20s
  mkdir login
  vault read -field=role_id auth/approle/role/mesh/role-id >login/role
  vault write -force -field=secret_id auth/approle/role/mesh/secret-id >login/secret
  configure 2 "\"AuthMethod\": {\"Type\": \"approle\",
    \"Params\": {\"role_id_file_path\": \"$PWD/login/role\", \"secret_id_file_path\": \"$PWD/login/secret\"}}"
  signs 2 rotated
}

is_unmounted() { vault secrets list -format=json | jq -e 'has("signer-2/") and (has("signer-1/") | not)'; }

revoke() {
  vault lease revoke -sync -prefix auth/approle/login
  signs 2 revoked
}

no_call_failed() {
  call
  ! grep failed calls && [ "$(grep -c passed calls)" -ge 50 ]
}

check "a server and a client agent run, with default deny" \
  start_cluster "connect { vault_paths = [\"$PWD/login\"] }" 'connect { proxy = "built-in" }'
check "Vault keeps its data in Praetor, with an active node and a standby" start_vault
check "a company's root has signed two roots for the mesh" make_company
check "web calls api through the mesh" start_traffic
check "Vault becomes the CA through its standby, with a token of 20 s; the root's chain is published" use_token
check "the sidecars get certificates below the company's root" eventually sidecars_are_below 1
check "after 35 s the token still signs" outlive_token
check "the mesh rotates to the second root, with a login from files" rotate
check "the first signer's engine is unmounted" is_unmounted
check "after the login is revoked, the next certificate is signed" revoke
check "the sidecars get certificates below the second root" eventually sidecars_are_below 2
check "no call has failed" no_call_failed
check "the agents have logged no error" no_errors
check "a login with a file outside connect.vault_paths is refused" refuse_file
