{{- $accounts := list }}
{{- range $name, $workload := .Values.workloads }}{{ $accounts = append $accounts ($workload.account | default $name) }}{{ end }}
{{- range without (uniq $accounts) "default" }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: {{ . }}}
{{- end }}
