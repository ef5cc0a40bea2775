{{/* Takes the root and a component. */}}
{{- define "praetor.labels" -}}
{app.kubernetes.io/name: praetor, app.kubernetes.io/instance: {{ quote (first .).Release.Name }}, app.kubernetes.io/component: {{ last . }}}
{{- end }}

{{/* Releases in two namespaces can have one name. */}}
{{- define "praetor.clusterWide" }}praetor:{{ .Release.Namespace }}:{{ .Release.Name }}{{ end }}

{{- define "praetor.tlsSecret" }}{{ .Values.secrets.tls.name | default (printf "%s-tls" .Release.Name) | quote }}{{ end }}

{{- define "praetor.image" }}
  {{- $repository := required "Set image.repository: the image is in no public registry." .Values.image.repository }}
  {{- printf "%s:%s" $repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
{{- end }}

{{- define "praetor.confined" }}allowPrivilegeEscalation: false, readOnlyRootFilesystem: true{{ end }}

{{/* Takes the root and KIND/SUFFIX, and prints the object as JSON, with its head and the user's patch. */}}
{{- define "praetor.object" }}
  {{- $root := first . }}
  {{- $key := last . }}
  {{- $metadata := dict "name" (printf "%s-%s" $root.Release.Name (base $key)) "namespace" $root.Release.Namespace }}
  {{- if eq $key "Service/http" }}{{ $_ := set $metadata "name" $root.Release.Name }}{{ end }}
  {{- if hasPrefix "Cluster" $key }}{{ $metadata = dict "name" (include "praetor.clusterWide" $root) }}{{ end }}
  {{- if hasPrefix "Mutating" $key }}{{ $metadata = dict "name" (include "praetor.policyName" $root) }}{{ end }}
  {{- $_ := set $metadata "labels" (include "praetor.labels" (list $root (base $key)) | fromYaml) }}
  {{- $object := include $key $root | fromYaml }}
  {{- with $object.Error }}{{ fail (printf "%s: %s" $key .) }}{{ end }}
  {{- include "praetor.merge" (list $object (dict "kind" (dir $key) "metadata" $metadata)) }}
  {{- include "praetor.merge" (list $object (get $root.Values.patch $key | default dict)) }}
  {{- toJson $object }}
{{- end }}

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
    {{- if or (kindIs "invalid" $new) (and (kindIs "string" $new) (eq (toString $new) "$delete")) }}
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
