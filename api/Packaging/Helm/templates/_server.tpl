{{- define "praetor.serverConfig" }}
server: true
# A pod that stops returns with its vote. One that is scaled away learns that from the StatefulSet.
leave_on_terminate: false
addresses: {http: {{ ternary "0.0.0.0" "127.0.0.1" .Values.server.plainHttp }}, https: 0.0.0.0, dns: 0.0.0.0}
ports: {https: 8501}
ui_config: {enabled: true}
performance: {raft_multiplier: 1}
auto_encrypt: {allow_tls: true}
tls: {defaults: {cert_file: /consul/tls/tls.crt, key_file: /consul/tls/tls.key}}
snapshot_agent: {snapshot: {interval: 6h, retain: 4}, local_storage: {path: /consul/data/backups}}
{{- end }}

{{- define "praetor.serverSecretConfig" }}
acl: {initial_tokens: {{ include "praetor.tokens" . | fromYamlArray | toJson }}}
kubernetes:
  stateful_set_pod: {{ .Release.Namespace }}/$(POD_NAME)
  {{- if .Values.mesh.enabled }}
  token: $(managementToken)
  mesh_login: true
  config_entries: {{ .Release.Namespace }}/{{ .Release.Name }}-entries
  sync:
    mesh: true
  {{- end }}
{{- end }}

{{- define "praetor.tokens" }}
{{- $sync := .Values.sync.node_name | default "k8s-sync" }}
- {name: management, secret: $(managementToken), management: true}
- name: servers
  secret: $(serverToken)
  rules: |
    node_prefix "{{ .Release.Name }}-server-" { policy = "write" }
    service_prefix "" { policy = "read" }
- name: clients
  secret: $(clientToken)
  rules: |
    node_prefix "" { policy = "write" }
    node_prefix "{{ .Release.Name }}-server-" { policy = "read" }
    node "{{ $sync }}" { policy = "read" }
    service_prefix "" { policy = "read" }
- name: dns
  secret: $(dnsToken)
  rules: |
    node_prefix "" { policy = "read" }
    service_prefix "" { policy = "read" }
- name: sync
  secret: $(syncToken)
  rules: |
    node "{{ $sync }}" { policy = "write" }
    service_prefix "" { policy = "write" }
    key "praetor/kubernetes-sync/{{ $sync }}" { policy = "write" }
    session_prefix "{{ .Release.Name }}-server-" { policy = "write" }
- name: metrics
  secret: $(metricsToken)
  rules: |
    agent_prefix "" { policy = "read" }
{{- end }}

{{- define "ConfigMap/server" }}
apiVersion: v1
data:
  agent.json: {{ include "praetor.config" (list . "server") | quote }}
  replicas: {{ quote .Values.server.replicas }}
  # `kubectl scale` does not change that number. No pod may then form a cluster of its own.
  start.sh: |
    {{ include "praetor.trimSecrets" . }}
    expect=$(cat /consul/chart/replicas)
    [ "${POD_NAME##*-}" -lt "$expect" ] || expect=0
    [ "$expect" != 1 ] || ! nc -z -w 2 {{ .Release.Name }}-server-1.{{ .Release.Name }}-server 8300 2>/dev/null || expect=0
    exec docker-entrypoint.sh agent -config-file=/consul/chart/agent.json -node="$POD_NAME" -bind="$POD_IP" -bootstrap-expect="$expect" \
      {{- if .Values.dns.recurse }}
      -recursor="$(awk '$1 == "nameserver" { print $2; exit }' /etc/resolv.conf)" \
      {{- end }}
      -hcl="autopilot { min_quorum = $expect }" "$@"
{{- end }}

{{- define "praetor.serverPod" }}
spec:
  {{- if .Values.server.oneForEachNode }}
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {{ include "praetor.labels" (list . "server") }}}}
  {{- end }}
  topologySpreadConstraints:
    - maxSkew: 1
      topologyKey: topology.kubernetes.io/zone
      whenUnsatisfiable: ScheduleAnyway
      labelSelector: {matchLabels: {{ include "praetor.labels" (list . "server") }}}
  containers:
    - name: praetor
      env:
        # For `kubectl exec`, which can read all tokens anyway.
        - {name: CONSUL_HTTP_TOKEN_FILE, value: /consul/operator/token}
      volumeMounts: [{name: operator, mountPath: /consul/operator}]
      ports:
        {{- if .Values.hostPorts.enabled }}
        - {name: https, containerPort: 8501, hostPort: 8501}
        - {name: server, containerPort: 8300, hostPort: 8300}
        {{- include "praetor.gossipPorts" (list "lan" 8301) | nindent 8 }}
        {{- include "praetor.gossipPorts" (list "wan" 8302) | nindent 8 }}
        {{- else }}
        - {name: https, containerPort: 8501}
        {{- end }}
        - {name: http, containerPort: 8500}
        - {name: dns-tcp, containerPort: 8600}
        - {name: dns-udp, containerPort: 8600, protocol: UDP}
      # The Services need a moment to stop sending requests here.
      lifecycle: {preStop: {sleep: {seconds: 5}}}
  {{- $token := include "praetor.secretKey" (list . "managementToken") | fromYaml }}
  volumes:
    - {name: operator, secret: {secretName: {{ quote $token.name }}, items: [{key: {{ quote $token.key }}, path: token}], defaultMode: 288}}
{{- end }}

{{- define "StatefulSet/server" }}
apiVersion: apps/v1
spec:
  serviceName: {{ .Release.Name }}-server
  replicas: {{ .Values.server.replicas }}
  # No server is ready before a majority runs.
  podManagementPolicy: Parallel
  selector: {matchLabels: {{ include "praetor.labels" (list . "server") }}}
  template: {{ include "praetor.template" (list . "server") }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ quote .Values.server.storage }}}}
        {{- with .Values.server.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
{{- end }}

{{- define "PodDisruptionBudget/server" }}
apiVersion: policy/v1
spec: {maxUnavailable: 1, selector: {matchLabels: {{ include "praetor.labels" (list . "server") }}}}
{{- end }}
