{{/* The sync for servers elsewhere. It is ready while it works, or while another pod has the lock. */}}
{{- define "Deployment/sync" }}
apiVersion: apps/v1
spec:
  selector: {matchLabels: {{ include "praetor.labels" (list . "sync") }}}
  template:
    metadata:
      labels: {{ include "praetor.labels" (list . "sync") }}
      annotations: {praetor/sync.json: {{ include "praetor.syncConfig" . | quote }}}
    spec:
      {{- include "praetor.podSpec" (list . "sync") | indent 4 }}
      containers:
        - name: praetor
          image: {{ include "praetor.image" . }}
          command: [praetor, catalog, sync, -config-file=/consul/chart/sync.json, "-status-addr=0.0.0.0:8080"]
          env:
            - {name: CONSUL_HTTP_ADDR, value: {{ quote .Values.externalServers.address }}}
            - name: CONSUL_TLS_SERVER_NAME
              value: {{ .Values.externalServers.tlsServerName | default (printf "server.%s.consul" .Values.datacenter) | quote }}
            - {name: CONSUL_CACERT, value: /consul/chart/ca.crt}
            - {name: CONSUL_HTTP_TOKEN_FILE, value: /consul/chart/token}
          ports: [{name: status, containerPort: 8080}]
          readinessProbe: {httpGet: {path: /ready, port: status}, periodSeconds: 2}
          resources: {{ toJson .Values.client.resources }}
          securityContext: { {{- include "praetor.confined" . }}, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: chart, mountPath: /consul/chart}]
      {{- $token := include "praetor.secretKey" (list . "syncToken") | fromYaml }}
      volumes:
        - name: chart
          projected:
            defaultMode: 288
            sources:
              - downwardAPI: {items: [{path: sync.json, fieldRef: {fieldPath: "metadata.annotations['praetor/sync.json']"}}]}
              - secret: {name: {{ include "praetor.tlsSecret" . }}, items: [{key: ca.crt, path: ca.crt}]}
              - secret: {name: {{ quote $token.name }}, items: [{key: {{ quote $token.key }}, path: token}]}
{{- end }}
