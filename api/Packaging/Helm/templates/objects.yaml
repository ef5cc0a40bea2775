{{- /* Every object is a named template KIND/SUFFIX without its head. This file chooses them. */}}
{{- $v := .Values }}
{{- /* With --reuse-values, Helm has only the defaults of the release that was installed. */}}
{{- range list "mesh" "hostPorts" "externalServers" }}{{ $_ := set $v . (get $v . | default dict) }}{{ end }}
{{- if and $v.mesh.enabled (not (hasKey $v.mesh "caConfigMap")) }}{{ fail "mesh needs --reset-then-reuse-values." }}{{ end }}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,44}$" .Release.Name) }}
  {{- fail "The name of the release must begin with a letter, and have at most 45 letters, digits and hyphens." }}
{{- end }}
{{- if regexMatch ":[^/]*$" $v.image.repository }}{{ fail "image.repository has a tag: put that into image.tag." }}{{ end }}
{{- $isSyncAlone := eq (include "praetor.syncRole" .) "sync" }}
{{- if and (not $v.server.enabled) (ternary (not $v.client.join) (not $isSyncAlone) $v.client.enabled) }}
  {{- fail "Without servers, set client.enabled and client.join, or externalServers.address." }}
{{- end }}
{{- if and $v.server.enabled $v.client.join }}{{ fail "client.join is for servers elsewhere: set server.enabled to false." }}{{ end }}
{{- if and $v.externalServers.address (not $isSyncAlone) }}
  {{- fail "externalServers is for a sync without servers: set server.enabled to false, and sync.enabled to true." }}
{{- end }}
{{- $objects := list }}
{{- if $v.server.enabled }}
  {{- $objects = list "ServiceAccount/server" "Role/server" "RoleBinding/server" "ConfigMap/server" "StatefulSet/server" }}
  {{- $objects = concat $objects (list "PodDisruptionBudget/server" "Service/server" "Service/http" "Service/ui") }}
  {{- $objects = concat $objects (list "Service/dns" "Service/dns-fallback") }}
  {{- if $v.serviceMonitor.enabled }}{{ $objects = append $objects "ServiceMonitor/server" }}{{ end }}
{{- else if or $v.serviceMonitor.enabled $v.logins.enabled $v.mesh.enabled }}
  {{- fail "serviceMonitor, logins and mesh need server.enabled." }}
{{- end }}
{{- if $v.client.enabled }}{{ $objects = concat $objects (list "ServiceAccount/client" "ConfigMap/client" "DaemonSet/client") }}{{ end }}
{{- if $isSyncAlone }}{{ $objects = concat $objects (list "ServiceAccount/sync" "Deployment/sync") }}{{ end }}
{{- if or $v.sync.enabled $v.logins.enabled }}
  {{- $objects = concat $objects (list "ClusterRole/agents" "ClusterRoleBinding/agents") }}
{{- end }}
{{- if $v.mesh.enabled }}
  {{- if not $v.sync.enabled }}{{ fail "mesh needs sync.enabled. With sync.default set to false, it syncs only the pods." }}{{ end }}
  {{- $objects = append $objects "ConfigMap/entries" }}
  {{- if $v.mesh.inject }}
    {{- $objects = concat $objects (list "MutatingAdmissionPolicy/mesh" "MutatingAdmissionPolicyBinding/mesh") }}
  {{- end }}
{{- else if $v.mesh.configEntries }}
  {{- fail "mesh.configEntries needs mesh.enabled." }}
{{- end }}
{{- range $key, $_ := $v.patch }}
  {{- if not (has $key $objects) }}{{ fail (printf "patch: %s is none of %s" $key (join ", " $objects)) }}{{ end }}
{{- end }}
{{- range $key := $objects }}
---
{{ include "praetor.object" (list $ $key) | fromJson | toYaml }}
{{- end }}
