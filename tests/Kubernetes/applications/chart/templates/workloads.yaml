{{- range $name, $workload := .Values.workloads }}
---
apiVersion: apps/v1
kind: {{ .kind | default "Deployment" }}
metadata: {name: {{ $name }}}
spec:
  replicas: {{ .replicas | default 1 }}
  {{- if eq .kind "StatefulSet" }}
  serviceName: {{ $name }}-pods
  podManagementPolicy: Parallel
  {{- end }}
  selector: {matchLabels: {workload: {{ $name }}}}
  template:
    metadata:
      labels: {{ merge (.labels | default dict) (dict "app" $name "workload" $name) | toJson }}
      annotations:
        {{- range $key, $value := merge (.annotations | default dict) (dict "connect-inject" (toString $.Values.sidecars)) }}
        consul.hashicorp.com/{{ $key }}: {{ quote $value }}
        {{- end }}
    spec:
      serviceAccountName: {{ .account | default $name }}
      enableServiceLinks: false
      volumes: [{name: files, configMap: {name: files, defaultMode: 0755}}, {name: tmp, emptyDir: {}}]
      {{- range $key, $value := .pod }}
      {{ $key }}: {{ toJson $value }}
      {{- end }}
      {{- range $list, $containers := pick . "containers" "initContainers" }}
      {{ $list }}:
        {{- range $containers }}
        - image: localhost/programs:1
          volumeMounts: [{name: files, mountPath: /app}, {name: tmp, mountPath: /tmp}]
          {{- if eq $workload.kind "StatefulSet" }}
          env: [{name: NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
          {{- else }}
          env: [{name: NAME, value: {{ $name }}}]
          {{- end }}
          {{- toYaml . | nindent 10 }}
        {{- end }}
      {{- end }}
{{- end }}
