{{- define "praetor.clientConfig" }}
client_addr: 0.0.0.0
auto_encrypt: {tls: true}
{{- end }}

{{- define "ConfigMap/client" }}
apiVersion: v1
data:
  agent.json: {{ include "praetor.config" (list . "client") | quote }}
  start.sh: |
    {{ include "praetor.trimSecrets" . }}
    exec docker-entrypoint.sh agent -config-file=/consul/chart/agent.json -node="$NODE_NAME" -bind="$POD_IP" "$@"
{{- end }}

{{- define "praetor.clientPod" }}
spec:
  automountServiceAccountToken: {{ not (empty (include "praetor.syncs" (list . "client"))) }}
  containers:
    - name: praetor
      env: [{name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}]
      ports:
        - {name: http, containerPort: 8500, hostPort: 8500}
        - {name: dns-tcp, containerPort: 8600, hostPort: 8600}
        - {name: dns-udp, containerPort: 8600, hostPort: 8600, protocol: UDP}
  volumes:
    - {name: data, emptyDir: {}}
    # The key of the servers must not reach a client agent.
    - {name: tls, secret: {items: [{key: ca.crt, path: ca.crt}]}}
{{- end }}

{{- define "DaemonSet/client" }}
apiVersion: apps/v1
spec:
  selector: {matchLabels: {{ include "praetor.labels" (list . "client") }}}
  template: {{ include "praetor.template" (list . "client") }}
{{- end }}
