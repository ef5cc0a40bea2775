{{/* What the policy adds to a pod. A text that begins with = is an expression of CEL, which may use the policy's variables. */}}

{{- define "praetor.sidecar" }}
name: praetor-proxy
image: {{ include "praetor.image" . }}
restartPolicy: Always
command: [praetor, connect, proxy, -pod=$(POD_NAME), -login-bearer-token-file=/praetor/token]
# The kubelet expands $(NAME) in arguments, and not in probes. $$ prevents that.
args: >-
  =["-pod-addr=$(POD_IP)"] +
  variables.probes.map(probe, "-probe=" + probe.flag.replace("$", "$$"))
env:
  - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
  - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
  - {name: CONSUL_HTTP_ADDR, value: "https://{{ .Release.Name }}.{{ .Release.Namespace }}.svc:8501"}
  - {name: CONSUL_TLS_SERVER_NAME, value: server.{{ .Values.datacenter }}.consul}
  - {name: CONSUL_CACERT, value: /praetor/ca.pem}
# The other containers wait for this, as long as the servers are away.
startupProbe: {httpGet: {path: /ready, port: 20100}, periodSeconds: 1, timeoutSeconds: 10, failureThreshold: 3600}
readinessProbe: {httpGet: {path: /ready, port: 20100}, periodSeconds: 5, timeoutSeconds: 10}
terminationMessagePolicy: FallbackToLogsOnError
resources: {{ toJson .Values.mesh.resources }}
securityContext:
  { {{- include "praetor.confined" . }}, capabilities: {drop: [ALL]}, runAsNonRoot: true, runAsUser: 5995, runAsGroup: 5995,
    seccompProfile: {type: RuntimeDefault}}
volumeMounts: [{name: praetor-login, mountPath: /praetor}]
{{- end }}

{{/* It also takes IPv6, because a pod has a link-local address in every cluster. */}}
{{- define "praetor.redirector" }}
name: praetor-redirect
image: {{ include "praetor.image" . }}
# As the first process of its container, praetor would not get the exit code of nft: the runtime collects all children there.
command: [tini, --, praetor, connect, redirect-traffic, -proxy-uid=5995, -proxy-inbound-port=20000, -exclude-inbound-port=20100, -ipv6]
args: >-
  =[]
  {{- range list "inbound-port" "outbound-port" "outbound-cidr" "uid" }}
  + variables.annotations[?"consul.hashicorp.com/transparent-proxy-exclude-{{ . }}s"].orValue("").split(",")
  .map(each, each.trim() != "", "-exclude-{{ . }}=" + each.trim())
  {{- end }}
terminationMessagePolicy: FallbackToLogsOnError
resources: {{ toJson .Values.mesh.resources }}
securityContext:
  { {{- include "praetor.confined" . }}, capabilities: {drop: [ALL], add: [NET_ADMIN]}, runAsNonRoot: false, runAsUser: 0}
{{- end }}

{{- define "praetor.loginVolume" }}
name: praetor-login
projected:
  sources:
    - serviceAccountToken: {audience: praetor-mesh, path: token}
    - configMap: {name: {{ quote .Values.mesh.caConfigMap }}, items: [{key: ca.pem, path: ca.pem}]}
{{- end }}

{{/* Prints a value as CEL, whose lists and maps take members of one type only. */}}
{{- define "praetor.cel" }}
  {{- if kindIs "map" . }}{ {{- range $key, $value := . }}{{ toJson $key }}: dyn({{ include "praetor.cel" $value }}), {{ end }}}
  {{- else if kindIs "slice" . }}[{{ range . }}dyn({{ include "praetor.cel" . }}), {{ end }}]
  {{- else if hasPrefix "=" (toString .) }}{{ trimPrefix "=" . }}
  {{- else }}{{ toJson . }}
  {{- end }}
{{- end }}
