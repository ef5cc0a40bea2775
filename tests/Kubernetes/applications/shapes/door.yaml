# An ingress controller. Visitors and the API server have no sidecar, so its ports for them are excluded.
workloads:
  controller:
    annotations: {transparent-proxy-exclude-inbound-ports: "80,443,8443"}
    pod: {securityContext: {sysctls: [{name: net.ipv4.ip_unprivileged_port_start, value: "0"}]}}
    containers:
      - name: app
        args: [nginx, -c, /app/door.conf]
        ports: [{name: http, containerPort: 80}, {name: https, containerPort: 443}, {name: webhook, containerPort: 8443}]
        readinessProbe: {httpGet: {port: 10254}, periodSeconds: 3}
  site:
    replicas: 2
    containers: [{name: app, args: [/app/serve.py, "http:8080"], readinessProbe: {httpGet: {port: 8080}, periodSeconds: 3}}]
services:
  controller:
    type: LoadBalancer
    externalTrafficPolicy: Local
    ports: [{name: http, port: 80, targetPort: http}, {name: https, port: 443, targetPort: https}]
  admission: {selector: {app: controller}, ports: [{port: 443, targetPort: webhook}]}
  site: {ports: [{port: 80, targetPort: 8080}]}
  site-pods: {clusterIP: None, selector: {app: site}, ports: [{port: 8080}]}
