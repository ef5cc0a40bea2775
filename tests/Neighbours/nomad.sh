#!/usr/bin/env bash
# A job of Nomad gets its tokens by workload identity, reads a key, and registers a service.
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/common.sh"

start_nomad() {
  local secret
  secret=$(token nomad-agent '
    agent_prefix "" { policy = "read" }
    node_prefix "" { policy = "write" }
    service_prefix "" { policy = "write" }')
  cat >nomad.hcl <<END
data_dir             = "$PWD/nomad/data"
bind_addr            = "127.0.0.1"
disable_update_check = true
advertise {
  http = "127.0.0.1"
  rpc  = "127.0.0.1"
  serf = "127.0.0.1"
}
server {
  enabled          = true
  bootstrap_expect = 1
}
client {
  enabled           = true
  network_interface = "lo"
  cpu_total_compute = 1000
  options = {
    "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean"
    "driver.allowlist"     = "raw_exec"
  }
}
plugin "raw_exec" {
  config { enabled = true }
}
consul {
  token = "$secret"
  service_identity {
    aud = ["consul.io"]
    ttl = "1h"
  }
  task_identity {
    aud = ["consul.io"]
    ttl = "1h"
  }
}
END
  # As root, Nomad would create control groups, which outlive the namespaces.
  install -d -o 65534 nomad
  setpriv --reuid=65534 --regid=65534 --clear-groups nomad agent -config=nomad.hcl >nomad.log 2>&1 &
  eventually answers 'health/service/nomad-client?passing' 'length == 1'
  eventually node_is_ready
}

node_is_ready() { curl -sf http://127.0.0.1:4646/v1/nodes | jq -e '.[0].Status == "ready"'; }

set_up() {
  CONSUL_HTTP_TOKEN=$management nomad setup consul -y -jwks-url=http://127.0.0.1:4646/.well-known/jwks.json
  answers acl/binding-rules 'length == 2'
}

run_job() {
  api PUT kv/shop/color blue
  cat >shop.hcl <<END
job "shop" {
  group "shop" {
    network {
      port "http" { static = 9000 }
    }
    service {
      name = "shop"
      port = "http"
      check {
        type     = "http"
        path     = "/color"
        interval = "1s"
        timeout  = "1s"
      }
    }
    task "web" {
      driver = "raw_exec"
      consul {}
      config {
        command = "/usr/bin/python3"
        args    = ["-m", "http.server", "9000", "-b", "127.0.0.1", "-d", "local"]
      }
      template {
        data        = "{{ key \"shop/color\" }}"
        destination = "local/color"
        change_mode = "noop"
      }
      template {
        data        = "{{ env \"CONSUL_TOKEN\" }}"
        destination = "local/token"
      }
    }
  }
}
END
  nomad job run -detach shop.hcl
  eventually serves blue
}

serves() { [ "$(curl -sf http://127.0.0.1:9000/color)" = "$1" ]; }

follow_key() {
  api PUT kv/shop/color green
  eventually serves green
}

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
check "Nomad registers itself at the client agent" start_nomad
check "nomad setup consul creates its auth method and rules" set_up
check "a job with workload identity runs and reads a key" run_job
check "its template follows the key" follow_key
check "its service passes its check" eventually answers 'health/service/shop?passing' 'length == 1'
check "task and service each have a token with their own rights only" tokens_are_narrow
check "the stopped job leaves no service and no token" stop_job
check "the agents have logged no error" no_errors
