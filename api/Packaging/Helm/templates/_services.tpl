{{/* Takes the root, and prints the start of a Service of the servers. */}}
{{- define "praetor.service" }}
apiVersion: v1
metadata: {annotations: {consul.hashicorp.com/service-sync: "false"}}
spec:
  selector: {{ include "praetor.labels" (list . "server") }}
{{- end }}

{{/* Agents find the servers here, also before any is ready. */}}
{{- define "Service/server" }}
{{- include "praetor.service" . }}
  clusterIP: None
  publishNotReadyAddresses: true
  ports: [{name: https, port: 8501}]
{{- end }}

{{- define "Service/http" }}
{{- include "praetor.service" . }}
  ports: [{name: https, port: 8501}{{ if .Values.server.plainHttp }}, {name: http, port: 8500}{{ end }}]
{{- end }}

{{- define "Service/ui" }}
{{- include "praetor.service" . }}
  ports: [{name: https, port: 443, targetPort: https}{{ if .Values.server.plainHttp }}, {name: http, port: 80, targetPort: http}{{ end }}]
{{- end }}

{{/* Takes the root and an address, which may be empty. */}}
{{- define "praetor.dnsService" }}
{{- include "praetor.service" (first .) }}
  {{- with last . }}
  clusterIP: {{ quote . }}
  {{- end }}
  ports: [{name: dns-tcp, port: 53, targetPort: dns-tcp}, {name: dns-udp, port: 53, targetPort: dns-udp, protocol: UDP}]
{{- end }}

{{- define "Service/dns" }}{{ include "praetor.dnsService" (list . .Values.dns.clusterIP) }}{{ end }}

{{/* Without a majority no server is ready, though each can answer. As the only Service, it would send queries to pods that stop. */}}
{{- define "Service/dns-fallback" }}
{{- include "praetor.dnsService" (list . .Values.dns.fallbackClusterIP) }}
  publishNotReadyAddresses: true
{{- end }}

{{- define "ServiceMonitor/server" }}
apiVersion: monitoring.coreos.com/v1
spec:
  selector: {matchLabels: {{ include "praetor.labels" (list . "server") }}}
  endpoints:
    - port: https
      scheme: https
      path: /v1/agent/metrics
      params: {format: [prometheus]}
      authorization: {credentials: {{ include "praetor.secretKey" (list . "metricsToken") }}}
      tlsConfig:
        serverName: server.{{ .Values.datacenter }}.consul
        ca: {secret: {name: {{ include "praetor.tlsSecret" . }}, key: ca.crt}}
{{- end }}
