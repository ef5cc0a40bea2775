#!/usr/bin/env bash
# Stands in for a release of HashiCorp's chart: $CONSUL_BINARY with TLS and ACLs, the names of that chart, and what its sync leaves.
set -euo pipefail
token=$(cat /proc/sys/kernel/random/uuid)
mkdir old && cd old
cp "$CONSUL_BINARY" consul
./consul tls ca create
./consul tls cert create -server -additional-dnsname=consul-server.consul.svc
cat >agent.hcl <<END
server = true, bootstrap_expect = 1, client_addr = "0.0.0.0", data_dir = "/tmp/data", disable_update_check = true
ports { https = 8501 }
cert_file = "/old/dc1-server-consul-0.pem", key_file = "/old/dc1-server-consul-0-key.pem"
acl { enabled = true, default_policy = "deny", tokens { master = "$token", agent = "$token" } }
END
chmod -R a+rX .
kubectl create namespace consul
kubectl -n consul create secret generic consul-bootstrap-acl-token "--from-literal=token=$token"
kubectl -n consul create secret generic consul-ca-cert --from-file=tls.crt=consul-agent-ca.pem
kubectl -n consul create deployment consul-sync-catalog --image=localhost/pause:1
until kubectl -n consul get serviceaccount default; do sleep 1; done
kubectl -n consul run consul-server-0 --image=localhost/praetor:previous --override-type=strategic --overrides="{\"spec\": {
  \"enableServiceLinks\": false, \"volumes\": [{\"name\": \"old\", \"hostPath\": {\"path\": \"$PWD\"}}],
  \"containers\": [{\"name\": \"consul-server-0\", \"volumeMounts\": [{\"name\": \"old\", \"mountPath\": \"/old\"}]}]}}" \
  --command -- /old/consul agent -config-file=/old/agent.hcl
kubectl -n consul expose pod consul-server-0 --name=consul-server --port=8501 --cluster-ip=None
kubectl -n consul wait --for=condition=Ready pod consul-server-0 --timeout=2m
address=$(kubectl -n consul get pod consul-server-0 -o 'jsonpath={.status.podIP}')
put() { curl -sSf --retry 30 --retry-delay 1 --retry-all-errors -X PUT -H "X-Consul-Token: $token" -d "$2" "http://$address:8500/v1/$1"; }
put kv/color blue
put catalog/register '{"Node": "k8s-sync", "Address": "127.0.0.1", "NodeMeta": {"external-source": "kubernetes"},
  "Service": {"Service": "ended-shop", "Tags": ["k8s"], "Meta": {"external-source": "kubernetes"}}}'
