# Three pods of Redis, each with a Sentinel. They find each other by the names of a headless Service.
ports: &ports [{name: redis, port: 6379}, {name: sentinel, port: 26379}]
idle: &idle
  containers: [{name: app, args: [sleep, 1d]}]
workloads:
  client: *idle
  stranger: *idle
  store:
    kind: StatefulSet
    replicas: 3
    containers:
      - name: app
        args: [/app/redis.sh]
        ports: [{name: redis, containerPort: 6379}]
        readinessProbe: {tcpSocket: {port: redis}, periodSeconds: 3}
      - name: sentinel
        args: [/app/redis.sh, sentinel]
        ports: [{name: sentinel, containerPort: 26379}]
        readinessProbe: {exec: {command: [redis-cli, -p, "26379", ping]}, periodSeconds: 3, timeoutSeconds: 5}
services:
  store: {ports: *ports}
  store-pods: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: store}, ports: *ports}
