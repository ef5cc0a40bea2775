# gRPC programs with a second port for metrics. The bot has the account default, and no Service.
workloads:
  bot:
    account: default
    containers: [{name: app, args: [sleep, 1d]}]
  web:
    containers: [{name: app, args: [/app/serve.py, "http:8080", --calls, "grpc://choices:8080", "grpc://tally:8080"]}]
  choices: &backend
    containers:
      - name: app
        args: [/app/serve.py, "grpc:8080", "http:8801"]
        ports: [{name: grpc, containerPort: 8080}, {name: metrics, containerPort: 8801}]
  tally: *backend
services:
  web: {ports: [{port: 80, targetPort: 8080}]}
  choices: &ports
    ports: [{name: grpc, port: 8080}, {name: metrics, port: 8801}]
  tally: *ports
