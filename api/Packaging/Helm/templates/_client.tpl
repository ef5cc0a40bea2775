{{- define "praetor.clientConfig" }}
client_addr: 0.0.0.0
auto_encrypt: {tls: true}
{{- if .Values.hostPorts.enabled }}
# A server on the same node has the usual port.
ports: {serf_lan: 8303}
retry_join:
  {{- range include "praetor.join" . | fromJsonArray }}
  - {{ ternary (printf "%s:8301" .) . (regexMatch "^[^:=]+$" .) | quote }}
  {{- end }}
{{- end }}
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
        {{- if .Values.hostPorts.enabled }}{{ include "praetor.gossipPorts" (list "lan" 8303) | nindent 8 }}{{ end }}
  {{- if .Values.client.dataHostPath }}
  # The kubelet creates the directory for root, and gives no hostPath to the fsGroup.
  initContainers:
    - name: own-data
      image: {{ include "praetor.image" . }}
      command: [chown, "100:1000", /consul/data]
      resources: {{ toJson .Values.client.resources }}
      securityContext: { {{- include "praetor.confined" . }}, runAsNonRoot: false, runAsUser: 0, capabilities: {drop: [ALL], add: [CHOWN]}}
      volumeMounts: [{name: data, mountPath: /consul/data}]
  {{- end }}
  volumes:
    {{- with .Values.client.dataHostPath }}
    - {name: data, hostPath: {path: {{ quote . }}, type: DirectoryOrCreate}}
    {{- else }}
    - {name: data, emptyDir: {}}
    {{- end }}
    # The key of the servers must not reach a client agent.
    - {name: tls, secret: {items: [{key: ca.crt, path: ca.crt}]}}
{{- end }}

{{- define "DaemonSet/client" }}
apiVersion: apps/v1
spec:
  selector: {matchLabels: {{ include "praetor.labels" (list . "client") }}}
  template: {{ include "praetor.template" (list . "client") }}
{{- end }}
