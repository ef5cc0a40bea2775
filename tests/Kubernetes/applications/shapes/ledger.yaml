# PostgreSQL. The primary and its replica share an account, and each has a Service and a headless one.
server: &server
  name: app
  ports: [{name: sql, containerPort: 5432}]
  readinessProbe: {exec: {command: [pg_isready, -h, 127.0.0.1]}, periodSeconds: 3, timeoutSeconds: 5}
ports: &ports [{port: 5432, targetPort: sql}]
idle: &idle
  containers: [{name: app, args: [sleep, 1d]}]
workloads:
  client: *idle
  stranger: *idle
  primary:
    kind: StatefulSet
    account: database
    pod: {terminationGracePeriodSeconds: 4}
    containers: [{<<: *server, args: [/app/postgres.sh]}]
  replica:
    kind: StatefulSet
    account: database
    containers: [{<<: *server, args: [/app/postgres.sh, replica]}]
services:
  primary: {ports: *ports}
  replica: {ports: *ports}
  primary-pods: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: primary}, ports: *ports}
  replica-pods: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: replica}, ports: *ports}
