# Imitates a network plugin that enforces NetworkPolicies: of what a node forwards to pods, only the servers' ports and 20000 pass.
# As with a real policy, the node itself reaches its pods. The rules end with the pod.
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: firewall, labels: {app: firewall}}
spec:
  selector: {matchLabels: {app: firewall}}
  template:
    metadata: {labels: {app: firewall}}
    spec:
      hostNetwork: true
      containers:
        - name: app
          image: localhost/programs:1
          securityContext: {runAsUser: 0, capabilities: {add: [NET_ADMIN]}}
          args:
            - sh
            - -ec
            - |
              trap 'iptables -t mangle -F FORWARD; exit' TERM
              iptables -t mangle -A FORWARD -d 10.244.0.0/16 -p tcp --syn -m multiport ! --dports 8300:8302,8501,8600,20000 -j DROP
              touch /tmp/ready
              sleep 1d & wait
          readinessProbe: {exec: {command: [cat, /tmp/ready]}, periodSeconds: 2}
