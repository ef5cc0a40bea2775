#!/usr/bin/env bash
# A job of Nomad gets its tokens by workload identity, reads a key, and registers a service.
# shellcheck source-path=SCRIPTDIR
here=$(dirname "$(realpath "$0")")
source "$(dirname "$0")/common.sh"
source "$here/nomad-common.sh"

identities='
  service_identity {
    aud = ["consul.io"]
    ttl = "1h"
  }
  task_identity {
    aud = ["consul.io"]
    ttl = "1h"
  }'

set_up() {
  CONSUL_HTTP_TOKEN=$management nomad setup consul -y -jwks-url=http://127.0.0.1:4646/.well-known/jwks.json
  answers acl/binding-rules 'length == 2'
}

task='
      consul {}
      template {
        data        = "{{ env \"CONSUL_TOKEN\" }}"
        destination = "local/token"
      }'

tokens_are_narrow() {
  api GET 'acl/tokens?authmethod=nomad-workloads' |
    jq -e 'map([.ServiceIdentities[]?.ServiceName, .Roles[]?.Name]) | sort == [["nomad-default-tasks"], ["shop"]]'
  local as_task=(curl -s -o /dev/null -w '%{http_code}' -H "X-Consul-Token: $(curl -sf http://127.0.0.1:9000/token)")
  [ "$("${as_task[@]}" http://127.0.0.1:8500/v1/kv/shop/color)" = 200 ]
  [ "$("${as_task[@]}" -X PUT -d red http://127.0.0.1:8500/v1/kv/shop/color)" = 403 ]
}

stop_job() {
  nomad job stop -detach shop
  eventually answers catalog/service/shop 'length == 0'
  eventually answers 'acl/tokens?authmethod=nomad-workloads' 'length == 0'
}

check "a server and a client agent run, with default deny" start_cluster '' ''
check "Nomad registers itself at the client agent" start_nomad '' "$identities"
check "nomad setup consul creates its auth method and rules" set_up
check "a job with workload identity runs and reads a key" run_shop "$task"
check "its template follows the key" follow_key green
check "its service passes its check" eventually answers 'health/service/shop?passing' 'length == 1'
check "task and service each have a token with their own rights only" tokens_are_narrow
check "the stopped job leaves no service and no token" stop_job
check "the agents have logged no error" no_errors
