# A chain of HTTP programs. Two versions share an account, and have a common Service and one each.
workloads:
  page:
    containers:
      - {name: app, args: [/app/serve.py, "http:8080", --calls, "http://summary:8080/", "http://opinions-v2:8080/page"]}
  summary:
    containers: [{name: app, args: [/app/serve.py, "http:8080"]}]
  opinions-v1:
    account: opinions
    labels: {app: opinions, version: v1}
    containers: [{name: app, args: [/app/serve.py, "http:8080"]}]
  opinions-v2:
    account: opinions
    labels: {app: opinions, version: v2}
    containers: [{name: app, args: [/app/serve.py, "http:8080", --calls, "http://stars:8080/"]}]
  stars:
    containers: [{name: app, args: [/app/serve.py, "http:8080"]}]
services:
  page: {ports: [{port: 8080}]}
  summary: {ports: [{port: 8080}]}
  opinions: {ports: [{port: 8080}]}
  opinions-v1: {selector: {app: opinions, version: v1}, ports: [{port: 8080}]}
  opinions-v2: {selector: {app: opinions, version: v2}, ports: [{port: 8080}]}
  stars: {ports: [{port: 8080}]}
