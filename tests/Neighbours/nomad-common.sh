# shellcheck shell=bash
# An agent of Nomad, and a job that serves the value of a key.

# start_nomad RULES HCL: with more rules for its token, and more settings in its block `consul`.
start_nomad() {
  local secret
  secret=$(token nomad-agent '
    agent_prefix "" { policy = "read" }
    node_prefix "" { policy = "write" }
    service_prefix "" { policy = "write" }'" $1")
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
$2
}
END
  # As root, Nomad would create control groups, which outlive the namespaces.
  install -d -o 65534 nomad
  setpriv --reuid=65534 --regid=65534 --clear-groups nomad agent -config=nomad.hcl >nomad.log 2>&1 &
  eventually answers 'health/service/nomad-client?passing' 'length == 1'
  eventually node_is_ready
}

node_is_ready() { curl -sf http://127.0.0.1:4646/v1/nodes | jq -e '.[0].Status == "ready"'; }

# run_shop [HCL]: with more settings for its task.
run_shop() {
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
      config {
        command = "/usr/bin/python3"
        args    = ["-m", "http.server", "9000", "-b", "127.0.0.1", "-d", "local"]
      }
      template {
        data        = "{{ key \"shop/color\" }}"
        destination = "local/color"
        change_mode = "noop"
      }
${1:-}
    }
  }
}
END
  nomad job run -detach shop.hcl
  eventually serves blue
}

serves() { [ "$(curl -sf http://127.0.0.1:9000/color)" = "$1" ]; }

follow_key() {
  api PUT kv/shop/color "$1"
  eventually serves "$1"
}
