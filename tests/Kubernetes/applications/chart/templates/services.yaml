{{- range $name, $spec := .Values.services }}
---
apiVersion: v1
kind: Service
metadata: {name: {{ $name }}}
spec: {{ merge $spec (ternary dict (dict "selector" (dict "app" $name)) (hasKey $spec "selector")) | toJson }}
{{- end }}
