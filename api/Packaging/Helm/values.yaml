datacenter: dc1

image:
  # The image is in no public registry: push it to yours.
  repository: ""
  # Empty for the version of the chart.
  tag: ""
  pullSecrets: []

# The chart makes no secret. An empty name stands for a Secret of `praetor init -kubernetes`: RELEASE-tls, or else RELEASE-secrets.
secrets:
  # tls.crt, tls.key and ca.crt. The certificate must be for server.DATACENTER.consul, as a server and as a client.
  # Add the names by which programs ask, such as RELEASE.NAMESPACE.svc, and 127.0.0.1 for a forwarded port.
  tls: {name: ""}
  gossipKey: {name: "", key: gossip-key}
  # Each token is a UUID of its own. The first leader creates them, with the rights that they need.
  managementToken: {name: "", key: management-token}
  serverToken: {name: "", key: server-token}
  clientToken: {name: "", key: client-token}
  dnsToken: {name: "", key: dns-token}
  syncToken: {name: "", key: sync-token}
  metricsToken: {name: "", key: metrics-token}

server:
  # False runs client agents for servers elsewhere: see client.join.
  enabled: true
  replicas: 3
  # False lets servers share a node, which then takes them down together.
  oneForEachNode: true
  # Also offers the API and the UI without TLS, on port 8500.
  plainHttp: false
  storage: 10Gi
  # Empty for the default class.
  storageClass: ""
  resources:
    requests: {cpu: 100m, memory: 200Mi}
    limits: {memory: 1Gi}
  # Settings of the agent, merged over those of the chart.
  config: {}

client:
  # An agent on each node, with HTTP at port 8500 and DNS at port 8600 of the node.
  enabled: false
  # Addresses of servers outside this release.
  join: []
  resources:
    requests: {cpu: 20m, memory: 50Mi}
    limits: {memory: 256Mi}
  config: {}

dns:
  # CoreDNS forwards to an address. Choose one to know it before the installation.
  clusterIP: ""

# The settings of kubernetes.sync. It runs in the servers, or without them in the client agents.
sync:
  enabled: true

# Gives the servers the rights for auth methods with InCluster and EndWithPod.
logins:
  enabled: false

# Needs the Prometheus Operator.
serviceMonitor:
  enabled: false

# Merged into the object KIND/SUFFIX, such as StatefulSet/server or Service/ui. Service/http is the one named as the release.
# Lists whose items have a name are merged by it, and other lists are replaced. Null removes a key.
patch: {}
