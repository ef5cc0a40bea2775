{{/* Takes the root and a component. */}}
{{- define "praetor.labels" -}}
{app.kubernetes.io/name: praetor, app.kubernetes.io/instance: {{ quote (first .).Release.Name }}, app.kubernetes.io/component: {{ last . }}}
{{- end }}

{{/* Releases in two namespaces can have one name. */}}
{{- define "praetor.clusterWide" }}praetor:{{ .Release.Namespace }}:{{ .Release.Name }}{{ end }}

{{- define "praetor.tlsSecret" }}{{ .Values.secrets.tls.name | default (printf "%s-tls" .Release.Name) | quote }}{{ end }}

{{/* Takes the root and a key of the value secrets. */}}
{{- define "praetor.secretKey" -}}
{{- $secret := get (first .).Values.secrets (last .) -}}
{name: {{ $secret.name | default (printf "%s-secrets" (first .).Release.Name) | quote }}, key: {{ quote $secret.key }}}
{{- end }}

{{/* Merges the second map into the first, and prints nothing. */}}
{{- define "praetor.merge" }}
  {{- $into := first . }}
  {{- range $key, $new := last . }}
    {{- $old := get $into $key }}
    {{- if kindIs "invalid" $new }}
      {{- $_ := unset $into $key }}
    {{- else if and (kindIs "map" $old) (kindIs "map" $new) }}
      {{- include "praetor.merge" (list $old $new) }}
    {{- else if and (kindIs "slice" $old) (kindIs "slice" $new) $new (kindIs "map" (first $new)) (hasKey (first $new) "name") }}
      {{- range $item := $new }}
        {{- $found := dict }}
        {{- range $old }}{{ if eq (toString .name) (toString $item.name) }}{{ $found = . }}{{ end }}{{ end }}
        {{- if $found }}{{ include "praetor.merge" (list $found $item) }}{{ else }}{{ $old = append $old $item }}{{ end }}
      {{- end }}
      {{- $_ := set $into $key $old }}
    {{- else }}
      {{- $_ := set $into $key $new }}
    {{- end }}
  {{- end }}
{{- end }}
