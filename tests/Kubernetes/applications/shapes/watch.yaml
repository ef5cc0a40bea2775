# Prometheus, which scrapes pods at several ports. The two pods of alerts call each other.
# The exporter keeps a port on loopback. The pod of machine has its node's network, and so no sidecar.
workloads:
  dashboard:
    containers: [{name: app, args: [sleep, 1d]}]
  collector:
    kind: StatefulSet
    containers:
      - name: app
        args: [prometheus, --config.file=/app/prometheus.yml, --storage.tsdb.path=/tmp/data]
        ports: [{name: web, containerPort: 9090}]
        readinessProbe: {httpGet: {path: /-/ready, port: web}, periodSeconds: 3}
      - {name: reloader, args: [/app/serve.py, "http:8080"], ports: [{name: reloader, containerPort: 8080}]}
  alerts:
    kind: StatefulSet
    replicas: 2
    containers: [{name: app, args: [/app/serve.py, "http:9093", "tcp:9094", "http:8080"]}]
  exporter:
    containers: [{name: app, args: [/app/serve.py, "https:8443", "https:9443", "http:127.0.0.1:8081"]}]
  machine:
    annotations: {connect-inject: "false"}
    pod: {hostNetwork: true}
    containers: [{name: app, args: [/app/serve.py, "http:9100"]}]
services:
  collector:
    sessionAffinity: ClientIP
    ports: &collector [{name: web, port: 9090, targetPort: web}, {name: reloader, port: 8080, targetPort: reloader}]
  collector-pods: {clusterIP: None, selector: {app: collector}, ports: *collector}
  alerts: {sessionAffinity: ClientIP, ports: [{name: web, port: 9093}, {name: reloader, port: 8080}]}
  alerts-pods:
    clusterIP: None
    publishNotReadyAddresses: true
    selector: {app: alerts}
    ports: [{name: web, port: 9093}, {name: reloader, port: 8080}, {name: peers, port: 9094}, {name: gossip, port: 9094, protocol: UDP}]
  exporter: {clusterIP: None, ports: [{name: main, port: 8443}, {name: self, port: 9443}]}
  machine: {clusterIP: None, ports: [{name: metrics, port: 9100}]}
