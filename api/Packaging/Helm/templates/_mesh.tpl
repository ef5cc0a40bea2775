{{- define "ConfigMap/entries" }}
apiVersion: v1
data: {entries.json: {{ toPrettyJson .Values.mesh.configEntries | quote }}}
{{- end }}

{{- define "praetor.policyName" }}praetor.{{ .Release.Namespace }}.{{ .Release.Name }}{{ end }}

{{/* Without the policy, a pod that asks for a sidecar would start without one, and be open to all. */}}
{{- define "praetor.policyApi" }}
  {{- if .Capabilities.APIVersions.Has "admissionregistration.k8s.io/v1/MutatingAdmissionPolicy" }}admissionregistration.k8s.io/v1
  {{- else if .Capabilities.APIVersions.Has "admissionregistration.k8s.io/v1beta1/MutatingAdmissionPolicy" -}}
    admissionregistration.k8s.io/v1beta1
  {{- else }}
    {{- fail (print "The cluster has no MutatingAdmissionPolicy, which is stable from Kubernetes 1.36 on, and a feature gate in 1.34 "
      "and 1.35. Set mesh.inject to false, and write the sidecars yourself. helm template needs "
      "--api-versions admissionregistration.k8s.io/v1/MutatingAdmissionPolicy.") }}
  {{- end }}
{{- end }}

{{- define "MutatingAdmissionPolicyBinding/mesh" }}
apiVersion: {{ include "praetor.policyApi" . }}
spec: {policyName: {{ include "praetor.policyName" . }}}
{{- end }}

{{- define "MutatingAdmissionPolicy/mesh" }}
{{- $no := toJson (list "false" "False" "FALSE" "f" "F" "0") }}
apiVersion: {{ include "praetor.policyApi" . }}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
  matchConditions:
    # A misspelt value gets a sidecar, too, which then says what is wrong.
    - name: asked
      expression: >-
        !(object.metadata.?annotations[?"consul.hashicorp.com/connect-inject"].orValue("false") in {{ $no }})
    - name: without-sidecar
      expression: >-
        !object.spec.?initContainers.orValue([]).exists(container, container.name == "praetor-proxy")
  failurePolicy: Fail
  reinvocationPolicy: Never
  variables:
    - {name: annotations, expression: object.metadata.annotations}
    # On the host's network, the rules would take the connections of the whole node.
    - name: isTransparent
      expression: >-
        !object.spec.?hostNetwork.orValue(false)
        && !(variables.annotations[?"consul.hashicorp.com/transparent-proxy"].orValue("{{ .Values.mesh.transparent }}") in {{ $no }})
    - name: drainSeconds
      expression: >-
        [{{ .Values.mesh.drainSeconds }}, int(object.spec.?terminationGracePeriodSeconds.orValue(30)) / 2].min()
    {{- include "praetor.probeVariables" . | nindent 4 }}
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: |-
          variables.probes.map(probe, JSONPatch{op: "remove", path: probe.at + "/" + probe.action})
          + variables.probes.map(probe, JSONPatch{op: "add", path: probe.at + "/httpGet",
            value: {"port": dyn(20100), "path": dyn("/probe/" + probe.name)}})
          + object.spec.containers.transformList(i, container, variables.drainSeconds > 0 && !has(container.lifecycle),
            JSONPatch{op: "add", path: "/spec/containers/" + string(i) + "/lifecycle", value: {}})
          + object.spec.containers.transformList(i, container, variables.drainSeconds > 0 && !container.?lifecycle.?preStop.hasValue(),
            JSONPatch{op: "add", path: "/spec/containers/" + string(i) + "/lifecycle/preStop",
              value: {"sleep": {"seconds": variables.drainSeconds}}})
          + (has(object.metadata.labels) ? [] : [JSONPatch{op: "add", path: "/metadata/labels", value: {}}])
          + (has(object.spec.volumes) ? [] : [JSONPatch{op: "add", path: "/spec/volumes", value: []}])
          + (has(object.spec.initContainers) ? [] : [JSONPatch{op: "add", path: "/spec/initContainers", value: []}])
          + [JSONPatch{op: "add", path: "/metadata/labels/consul.hashicorp.com~1connect-inject-status", value: "injected"},
            JSONPatch{op: "add", path: "/spec/volumes/-",
              value: {{ include "praetor.cel" (include "praetor.loginVolume" . | fromYaml) }}},
            JSONPatch{op: "add", path: "/spec/initContainers/0",
              value: {{ include "praetor.cel" (include "praetor.sidecar" . | fromYaml) }}}]
          + (!variables.isTransparent ? [] : [JSONPatch{op: "add", path: "/spec/initContainers/0",
              value: {{ include "praetor.cel" (include "praetor.redirector" . | fromYaml) }}}])
{{- end }}
