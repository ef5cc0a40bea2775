# An application that was written for a mesh: nginx in front, HTTP protocols, an intention with paths, and a database that speaks first.
workloads:
  guest:
    containers: [{name: app, args: [sleep, 1d]}]
  proxy:
    containers: [{name: app, args: [nginx, -c, /app/cafe.conf]}]
  site:
    containers: [{name: app, args: [/app/serve.py, "http:3000"]}]
  orders:
    containers: [{name: app, args: [/app/serve.py, "http:8080", --calls, "tcp://menu:5432"]}]
  menu:
    containers: [{name: app, args: [/app/serve.py, "tcp:5432"]}]
services:
  proxy: {ports: [{port: 80, targetPort: 8080}]}
  site: {ports: [{port: 3000}]}
  orders: {ports: [{port: 8080}]}
  menu: {ports: [{port: 5432}]}
