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
  # False is for servers elsewhere: see client.join and externalServers.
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
  # A directory of each node for the agent's data. Without one, a restart of the pod forgets all that was registered there.
  dataHostPath: ""
  resources:
    requests: {cpu: 20m, memory: 50Mi}
    limits: {memory: 256Mi}
  config: {}

dns:
  # CoreDNS forwards to an address. Choose one to know it before the installation.
  clusterIP: ""
  # The same for the Service that also leads to servers that are not ready.
  fallbackClusterIP: ""
  # Resolves the host names of load balancers in answers, and any other name for whoever can reach these Services.
  recurse: false

# Lets hosts without a route to the pods join. Servers take the ports 8300 to 8302 and 8501 of their nodes, and client agents 8303.
hostPorts:
  enabled: false

# The settings of kubernetes.sync. It runs in the servers. Without them it has a pod for externalServers, or runs in the client agents.
sync:
  enabled: true

# Servers elsewhere, for a sync that takes no part in gossip. It needs the Secrets tls (only ca.crt) and syncToken.
externalServers:
  # Such as https://servers.example.com:8501.
  address: ""
  # The name in their certificates. Empty for server.DATACENTER.consul.
  tlsServerName: ""

# Gives each pod with the annotation consul.hashicorp.com/connect-inject a sidecar.
mesh:
  enabled: false
  # False for a cluster without MutatingAdmissionPolicy: then write the sidecar into the templates of your pods.
  inject: true
  # Leads all TCP connections of a pod through its sidecar, unless its annotation transparent-proxy says otherwise.
  transparent: true
  # A call goes where it would without the mesh. The only value is kubernetes, which is also the default.
  routing: ""
  # How long the containers of a deleted pod go on, so that callers can turn away. At most half of the pod's grace period.
  drainSeconds: 5
  # The ConfigMap in each namespace that has the servers' CA as ca.pem.
  caConfigMap: praetor-ca
  resources:
    requests: {cpu: 10m, memory: 32Mi}
    limits: {memory: 256Mi}
  # Intentions, routes and other config entries, in the form of the HTTP API. One that leaves the list is deleted.
  configEntries: []

# Gives the servers the rights for auth methods with InCluster and EndWithPod.
logins:
  enabled: false

# Needs the Prometheus Operator.
serviceMonitor:
  enabled: false

# Merged into the object KIND/SUFFIX, such as StatefulSet/server or Service/ui. Service/http is the one named as the release.
# Lists whose items have a name are merged by it, and other lists are replaced. Null or $delete removes a key.
patch: {}
