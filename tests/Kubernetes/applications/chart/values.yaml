sidecars: true
workloads: {}
services: {}
