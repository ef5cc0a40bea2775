{{/* What servers and client agents share. Each template takes the root and the role: server or client. */}}

{{/* Takes only the root, and prints where the sync runs: server, client, sync for a pod of its own, or nothing. */}}
{{- define "praetor.syncRole" }}
  {{- if not .Values.sync.enabled }}
  {{- else if .Values.server.enabled }}server
  {{- else if .Values.externalServers.address }}sync
  {{- else }}client
  {{- end }}
{{- end }}

{{- define "praetor.syncs" }}{{ if eq (include "praetor.syncRole" (first .)) (last .) }}true{{ end }}{{ end }}

{{/* Takes only the root. */}}
{{- define "praetor.syncConfig" }}
  {{- toJson (dict "kubernetes" (dict "sync" (merge (dict "owner" (printf "%s/%s" .Release.Namespace .Release.Name)) .Values.sync))) }}
{{- end }}

{{/* The settings without secrets, as JSON. A change of them restarts the pods, so they must not depend on the replicas. */}}
{{- define "praetor.config" }}
  {{- $root := first . }}
  {{- $config := include "praetor.commonConfig" $root | fromYaml }}
  {{- include "praetor.merge" (list $config (include (printf "praetor.%sConfig" (last .)) $root | fromYaml)) }}
  {{- if include "praetor.syncs" . }}
    {{- include "praetor.merge" (list $config (include "praetor.syncConfig" $root | fromJson)) }}
  {{- end }}
  {{- include "praetor.merge" (list $config (get $root.Values (last .)).config) }}
  {{- toPrettyJson $config }}
{{- end }}

{{- define "praetor.join" }}
  {{- .Values.client.join | default (list (printf "%s-server.%s.svc" .Release.Name .Release.Namespace)) | toJson }}
{{- end }}

{{- define "praetor.commonConfig" }}
datacenter: {{ quote .Values.datacenter }}
retry_join: {{ include "praetor.join" . }}
retry_interval: 1s
encrypt_verify_changes: true
auto_reload_config: true
telemetry: {prometheus_retention_time: 60s, disable_hostname: true}
acl: {enabled: true, default_policy: deny}
tls:
  defaults: {ca_file: /consul/tls/ca.crt}
  internal_rpc: {verify_incoming: true, verify_outgoing: true, verify_server_hostname: true}
{{- end }}

{{/*
The kubelet puts the secrets and the names of the pod into this JSON, and the entry point writes it to a volume in memory.
A setting that the last release does not know belongs here, too: its pods read the ConfigMap until they are replaced.
*/}}
{{- define "praetor.secretConfig" }}
  {{- $root := first . }}
  {{- $tokens := dict "agent" (printf "$(%sToken)" (last .)) "dns" "$(dnsToken)" }}
  {{- $config := dict "encrypt" "$(gossipKey)" "acl" (dict "tokens" $tokens) }}
  {{- if $root.Values.hostPorts.enabled }}{{ $_ := set $config "advertise_addr" "$(HOST_IP)" }}{{ end }}
  {{- if include "praetor.syncs" . }}{{ $_ := set $config "kubernetes" (dict "sync" (dict "token" "$(syncToken)")) }}{{ end }}
  {{- if eq (last .) "server" }}
    {{- include "praetor.merge" (list $config (include "praetor.serverSecretConfig" $root | fromYaml)) }}
  {{- end }}
  {{- toJson $config }}
{{- end }}

{{/* The first line of start.sh. A Secret that was made from a file ends with a line break. */}}
{{- define "praetor.trimSecrets" }}CONSUL_LOCAL_CONFIG=$(printf %s "$CONSUL_LOCAL_CONFIG" | tr -d '\r\n'){{ end }}

{{/* Takes the name of a pool and its port. */}}
{{- define "praetor.gossipPorts" -}}
- {name: {{ first . }}-tcp, containerPort: {{ last . }}, hostPort: {{ last . }}}
- {name: {{ first . }}-udp, containerPort: {{ last . }}, hostPort: {{ last . }}, protocol: UDP}
{{- end }}

{{/* What all our pods have in their spec. The role may also be sync. */}}
{{- define "praetor.podSpec" }}
  serviceAccountName: {{ (first .).Release.Name }}-{{ last . }}
  # Their variables could have the names of Consul's, such as CONSUL_HTTP_ADDR.
  enableServiceLinks: false
  {{- with (first .).Values.image.pullSecrets }}
  imagePullSecrets: [{{ range . }}{name: {{ quote . }}}, {{ end }}]
  {{- end }}
  securityContext:
    runAsNonRoot: true
    runAsUser: 100
    runAsGroup: 1000
    fsGroup: 1000
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
{{- end }}

{{/*
The template of a pod, which the role completes. It has its own copy of the settings and of the script: the ConfigMap would also bring a
bad setting to the pods that still run, at their next restart. In the copies, $$ keeps the kubelet from expanding a variable.
*/}}
{{- define "praetor.pod" }}
{{- $root := first . }}
{{- $v := $root.Values }}
{{- $secretConfig := include "praetor.secretConfig" . }}
{{- $files := (include "praetor.object" (list $root (printf "ConfigMap/%s" (last .))) | fromJson).data }}
{{- $script := get $files "start.sh" | replace "/consul/chart/agent.json" "/tmp/agent.json" }}
{{- $script = print "printf %s \"$AGENT_SETTINGS\" >/tmp/agent.json && unset AGENT_SETTINGS\n" $script }}
{{- $port := ternary "port: https, scheme: HTTPS" "port: http" (eq (last .) "server") }}
metadata:
  labels: {{ include "praetor.labels" . }}
spec:
  {{- include "praetor.podSpec" . }}
  containers:
    - name: praetor
      image: {{ include "praetor.image" $root }}
      command: [sh, -c, {{ replace "$" "$$" $script | toJson }}, start.sh]
      resources: {{ toJson (get $v (last .)).resources }}
      securityContext: { {{- include "praetor.confined" . }}, capabilities: {drop: [ALL]}}
      env:
        - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
        - {name: HOST_IP, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        {{- range $key, $_ := $v.secrets }}
        {{- if contains (printf "$(%s)" $key) $secretConfig }}
        - {name: {{ $key }}, valueFrom: {secretKeyRef: {{ include "praetor.secretKey" (list $root $key) }}}}
        {{- end }}
        {{- end }}
        - {name: AGENT_SETTINGS, value: {{ get $files "agent.json" | replace "$" "$$" | toJson }}}
        - {name: CONSUL_LOCAL_CONFIG, value: {{ quote $secretConfig }}}
      # A large state takes minutes to load, and a client agent waits for its certificate.
      startupProbe: {httpGet: {path: /v1/agent/live, {{ $port }}}, periodSeconds: 1, failureThreshold: 3600}
      livenessProbe: {httpGet: {path: /v1/agent/live, {{ $port }}}, periodSeconds: 10, timeoutSeconds: 10, failureThreshold: 6}
      # An election is shorter than five failures.
      readinessProbe: {httpGet: {path: /v1/agent/ready, {{ $port }}}, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 5}
      volumeMounts:
        - {name: data, mountPath: /consul/data}
        - {name: chart, mountPath: /consul/chart}
        - {name: secrets, mountPath: /consul/config}
        - {name: tls, mountPath: /consul/tls}
        - {name: tmp, mountPath: /tmp}
  volumes:
    - {name: chart, configMap: {name: {{ $root.Release.Name }}-{{ last . }}}}
    - {name: secrets, emptyDir: {medium: Memory}}
    - {name: tls, secret: {secretName: {{ include "praetor.tlsSecret" $root }}, defaultMode: 288}}
    - {name: tmp, emptyDir: {}}
{{- end }}

{{/* Takes the root and the role, and prints the whole template as JSON. */}}
{{- define "praetor.template" }}
  {{- $pod := include "praetor.pod" . | fromYaml }}
  {{- include "praetor.merge" (list $pod (include (printf "praetor.%sPod" (last .)) (first .) | fromYaml)) }}
  {{- toJson $pod }}
{{- end }}
