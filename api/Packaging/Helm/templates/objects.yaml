{{- /* Every object is a named template KIND/SUFFIX without its head. This file chooses them, and adds names, labels and patches. */}}
{{- $v := .Values }}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,44}$" .Release.Name) }}
  {{- fail "The name of the release must begin with a letter, and have at most 45 letters, digits and hyphens." }}
{{- end }}
{{- if regexMatch ":[^/]*$" $v.image.repository }}{{ fail "image.repository has a tag: put that into image.tag." }}{{ end }}
{{- if and (not $v.server.enabled) (not (and $v.client.enabled $v.client.join)) }}
  {{- fail "Without servers, set client.enabled and client.join." }}
{{- end }}
{{- if and $v.server.enabled $v.client.join }}{{ fail "client.join is for servers elsewhere: set server.enabled to false." }}{{ end }}
{{- $objects := list }}
{{- if $v.server.enabled }}
  {{- $objects = list "ServiceAccount/server" "Role/server" "RoleBinding/server" "ConfigMap/server" "StatefulSet/server" }}
  {{- $objects = concat $objects (list "PodDisruptionBudget/server" "Service/server" "Service/http" "Service/ui" "Service/dns") }}
  {{- if $v.serviceMonitor.enabled }}{{ $objects = append $objects "ServiceMonitor/server" }}{{ end }}
{{- else if or $v.serviceMonitor.enabled $v.logins.enabled }}
  {{- fail "serviceMonitor and logins need server.enabled." }}
{{- end }}
{{- if $v.client.enabled }}{{ $objects = concat $objects (list "ServiceAccount/client" "ConfigMap/client" "DaemonSet/client") }}{{ end }}
{{- if or $v.sync.enabled $v.logins.enabled }}
  {{- $objects = concat $objects (list "ClusterRole/agents" "ClusterRoleBinding/agents") }}
{{- end }}
{{- range $key, $_ := $v.patch }}
  {{- if not (has $key $objects) }}{{ fail (printf "patch: %s is none of %s" $key (join ", " $objects)) }}{{ end }}
{{- end }}
{{- range $key := $objects }}
  {{- $kind := dir $key }}
  {{- $metadata := dict "name" (printf "%s-%s" $.Release.Name (base $key)) "namespace" $.Release.Namespace }}
  {{- if eq $key "Service/http" }}{{ $_ := set $metadata "name" $.Release.Name }}{{ end }}
  {{- if hasPrefix "Cluster" $kind }}{{ $metadata = dict "name" (include "praetor.clusterWide" $) }}{{ end }}
  {{- $_ := set $metadata "labels" (include "praetor.labels" (list $ (base $key)) | fromYaml) }}
  {{- $object := include $key $ | fromYaml }}
  {{- with $object.Error }}{{ fail (printf "%s: %s" $key .) }}{{ end }}
  {{- include "praetor.merge" (list $object (dict "kind" $kind "metadata" $metadata)) }}
  {{- include "praetor.merge" (list $object (get $v.patch $key | default dict)) }}
---
{{ toYaml $object }}
{{- end }}
