{{- define "ServiceAccount/server" }}apiVersion: v1{{ end }}

{{- define "ServiceAccount/client" }}apiVersion: v1{{ end }}

{{- define "ServiceAccount/sync" }}apiVersion: v1{{ end }}

{{- define "Role/server" }}
apiVersion: rbac.authorization.k8s.io/v1
rules:
  - {apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ .Release.Name }}-server], verbs: [list, watch]}
  {{- if .Values.mesh.enabled }}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [{{ .Release.Name }}-entries], verbs: [list, watch]}
  {{- end }}
{{- end }}

{{- define "RoleBinding/server" }}
apiVersion: rbac.authorization.k8s.io/v1
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ .Release.Name }}-server}
subjects: [{kind: ServiceAccount, name: {{ .Release.Name }}-server, namespace: {{ quote .Release.Namespace }}}]
{{- end }}

{{- define "ClusterRole/agents" }}
apiVersion: rbac.authorization.k8s.io/v1
rules:
  {{- if .Values.sync.enabled }}
  - {apiGroups: [""], resources: [namespaces], resourceNames: [kube-system], verbs: [get]}
  - {apiGroups: [""], resources: [services], verbs: [list, watch]}
  - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch]}
  - {apiGroups: [""], resources: [nodes], verbs: [list, watch]}
  {{- end }}
  {{- if .Values.logins.enabled }}
  - {apiGroups: [authentication.k8s.io], resources: [tokenreviews], verbs: [create]}
  - {apiGroups: [""], resources: [serviceaccounts], verbs: [get]}
  - {apiGroups: [""], resources: [pods], verbs: [list]}
  {{- end }}
  {{- if .Values.mesh.enabled }}
  - {apiGroups: [authentication.k8s.io], resources: [tokenreviews], verbs: [create]}
  - {apiGroups: [""], resources: [pods], verbs: [list, watch]}
  {{- end }}
{{- end }}

{{- define "ClusterRoleBinding/agents" }}
apiVersion: rbac.authorization.k8s.io/v1
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ include "praetor.clusterWide" . | quote }}}
subjects:
  - kind: ServiceAccount
    name: {{ .Release.Name }}-{{ include "praetor.syncRole" . | default "server" }}
    namespace: {{ quote .Release.Namespace }}
{{- end }}
