{{/* What servers and client agents share. Each template takes the root and the role: server or client. */}}

{{- define "praetor.syncs" }}
  {{- $v := (first .).Values }}
  {{- if and $v.sync.enabled (eq (last .) (ternary "server" "client" $v.server.enabled)) }}true{{ end }}
{{- end }}

{{/* The settings without secrets, as JSON. A change of them restarts the pods, so they must not depend on the replicas. */}}
{{- define "praetor.config" }}
  {{- $root := first . }}
  {{- $config := include "praetor.commonConfig" $root | fromYaml }}
  {{- include "praetor.merge" (list $config (include (printf "praetor.%sConfig" (last .)) $root | fromYaml)) }}
  {{- if include "praetor.syncs" . }}
    {{- $sync := merge (dict "owner" (printf "%s/%s" $root.Release.Namespace $root.Release.Name)) $root.Values.sync }}
    {{- $_ := set $config "kubernetes" (dict "sync" $sync) }}
  {{- end }}
  {{- include "praetor.merge" (list $config (get $root.Values (last .)).config) }}
  {{- toPrettyJson $config }}
{{- end }}

{{- define "praetor.commonConfig" }}
datacenter: {{ quote .Values.datacenter }}
retry_join: {{ .Values.client.join | default (list (printf "%s-server.%s.svc" .Release.Name .Release.Namespace)) | toJson }}
retry_interval: 1s
encrypt_verify_changes: true
auto_reload_config: true
telemetry: {prometheus_retention_time: 60s, disable_hostname: true}
acl: {enabled: true, default_policy: deny}
tls:
  defaults: {ca_file: /consul/tls/ca.crt}
  internal_rpc: {verify_incoming: true, verify_outgoing: true, verify_server_hostname: true}
{{- end }}

{{/* The kubelet puts the secrets into this JSON, and the entry point writes it to a volume in memory. */}}
{{- define "praetor.secretConfig" }}
  {{- $root := first . }}
  {{- $tokens := dict "agent" (printf "$(%sToken)" (last .)) "dns" "$(dnsToken)" }}
  {{- $config := dict "encrypt" "$(gossipKey)" "acl" (dict "tokens" $tokens) }}
  {{- if eq (last .) "server" }}{{ $_ := set $config.acl "initial_tokens" (include "praetor.tokens" $root | fromYamlArray) }}{{ end }}
  {{- if include "praetor.syncs" . }}{{ $_ := set $config "kubernetes" (dict "sync" (dict "token" "$(syncToken)")) }}{{ end }}
  {{- toJson $config }}
{{- end }}

{{/* The first line of start.sh. A Secret that was made from a file ends with a line break. */}}
{{- define "praetor.trimSecrets" }}CONSUL_LOCAL_CONFIG=$(printf %s "$CONSUL_LOCAL_CONFIG" | tr -d '\r\n'){{ end }}

{{/* The template of a pod, which the role completes. */}}
{{- define "praetor.pod" }}
{{- $root := first . }}
{{- $v := $root.Values }}
{{- $secretConfig := include "praetor.secretConfig" . }}
{{- $image := required "Set image.repository: the image is in no public registry." $v.image.repository }}
{{- $port := ternary "port: https, scheme: HTTPS" "port: http" (eq (last .) "server") }}
metadata:
  labels: {{ include "praetor.labels" . }}
  annotations: {checksum/config: {{ include "praetor.config" . | sha256sum | quote }}}
spec:
  serviceAccountName: {{ $root.Release.Name }}-{{ last . }}
  # Their variables could have the names of Consul's, such as CONSUL_HTTP_ADDR.
  enableServiceLinks: false
  {{- with $v.image.pullSecrets }}
  imagePullSecrets: [{{ range . }}{name: {{ quote . }}}, {{ end }}]
  {{- end }}
  securityContext:
    runAsNonRoot: true
    runAsUser: 100
    runAsGroup: 1000
    fsGroup: 1000
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: praetor
      image: {{ printf "%s:%s" $image ($v.image.tag | default $root.Chart.AppVersion) | quote }}
      command: [sh, /consul/chart/start.sh]
      resources: {{ toJson (get $v (last .)).resources }}
      securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
      env:
        - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
        {{- range $key, $_ := $v.secrets }}
        {{- if contains (printf "$(%s)" $key) $secretConfig }}
        - {name: {{ $key }}, valueFrom: {secretKeyRef: {{ include "praetor.secretKey" (list $root $key) }}}}
        {{- end }}
        {{- end }}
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
