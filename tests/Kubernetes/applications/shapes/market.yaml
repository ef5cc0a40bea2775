# Confined containers with probes of each kind. The front's two probes differ only in a cookie, and it has two Services.
# The shopper's init container waits for the front.
confined: &confined
  securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
pod: &pod
  terminationGracePeriodSeconds: 5
  securityContext: {runAsNonRoot: true, runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000}
workloads:
  shopper:
    pod: *pod
    initContainers: [{<<: *confined, name: wait, args: [sh, -c, "until curl -sSf -m 5 http://front/; do sleep 1; done"]}]
    containers: [{<<: *confined, name: app, args: [sleep, 1d]}]
  front:
    pod: *pod
    containers:
      - <<: *confined
        name: app
        args: [/app/serve.py, "http:8080", --calls, "grpc://basket:7070", "grpc://mail:5000"]
        readinessProbe: {httpGet: {path: /session, port: 8080, httpHeaders: [{name: Cookie, value: id=ready}]}, periodSeconds: 3}
        livenessProbe: {httpGet: {path: /session, port: 8080, httpHeaders: [{name: Cookie, value: id=alive}]}, timeoutSeconds: 5}
  basket:
    pod: *pod
    containers:
      - <<: *confined
        name: app
        args: [/app/serve.py, "grpc:7070"]
        readinessProbe: {grpc: {port: 7070}, periodSeconds: 3}
        livenessProbe: {grpc: {port: 7070}, timeoutSeconds: 5}
  mail:
    pod: *pod
    containers: [{<<: *confined, name: app, args: [/app/serve.py, "grpc:8080"], readinessProbe: {grpc: {port: 8080}, periodSeconds: 3}}]
  baskets:
    account: default
    pod: *pod
    containers:
      - <<: *confined
        name: app
        args: [redis-server, --protected-mode, "no", --dir, /tmp]
        readinessProbe: {tcpSocket: {port: 6379}, periodSeconds: 3}
        livenessProbe: {tcpSocket: {port: 6379}, timeoutSeconds: 5}
services:
  front: {ports: [{port: 80, targetPort: 8080}]}
  front-public: {type: LoadBalancer, selector: {app: front}, ports: [{port: 80, targetPort: 8080}]}
  basket: {ports: [{port: 7070}]}
  mail: {ports: [{port: 5000, targetPort: 8080}]}
  baskets: {ports: [{port: 6379}]}
