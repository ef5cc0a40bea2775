{{/*
The kubelet can neither pass a transparent sidecar, nor reach a program on 127.0.0.1. So its probes go to the sidecar, which runs each by a
name such as app.readiness. A probe stays as it is if it has a host, or names a port that its container lacks: neither leads into the pod.
*/}}
{{- define "praetor.probeVariables" -}}
- name: containers
  expression: >-
    []
    {{- range list "containers" "initContainers" }}
    + object.spec.?{{ . }}.orValue([]).transformList(i, container, {"at": dyn("/spec/{{ . }}/" + string(i)), "is": dyn(container)})
    {{- end }}
- name: allProbes
  expression: >-
    []
    {{- range list "startup" "readiness" "liveness" }}
    + variables.containers.map(container, has(container.is.{{ . }}Probe), {"at": dyn(container.at + "/{{ . }}Probe"),
    "name": dyn(container.is.name + ".{{ . }}"), "is": dyn(container.is.{{ . }}Probe), "ports": dyn(container.is.?ports.orValue([]))})
    {{- end }}
- name: networkProbes
  expression: >-
    []
    {{- range list "httpGet" "tcpSocket" "grpc" }}
    + variables.allProbes.map(probe, has(probe.is.{{ . }}) && !has(probe.is.{{ . }}.host),
    {"at": probe.at, "name": probe.name, "action": dyn("{{ . }}"), "is": dyn(probe.is.{{ . }}),
    "seconds": dyn(probe.is.?timeoutSeconds.orValue(1)),
    "port": dyn((probe.ports.map(port, port.?name.orValue("") == probe.is.{{ . }}.port, port.containerPort)
    + [dyn(probe.is.{{ . }}.port)])[0]),
    "path": dyn(probe.is.{{ . }}.?path.orValue("/" + probe.is.{{ . }}.?service.orValue("")).replace("\n", "%0A"))})
    {{- end }}
{{- /* Of a URL as a path, the sidecar drops the host. A line break in a header becomes another character that fails the probe. */}}
- name: localProbes
  expression: >-
    variables.networkProbes.map(probe, string(probe.port).matches("^[0-9]+$"), {"of": dyn(probe),
    "target": dyn((probe.action == "httpGet" ? string(probe.is.scheme).lowerAscii() : probe.action == "grpc" ? "grpc" : "tcp")
    + "/" + string(probe.port)
    + (probe.path.startsWith("/") ? string(probe.path)
    : probe.path.matches("^https?://") ? probe.path.substring(probe.path.indexOf("/")) : "/" + probe.path)),
    "headers": dyn(probe.is.?httpHeaders.orValue([])
    .map(header, "\n" + header.name + ": " + header.?value.orValue("").replace("\n", "\r")).join())})
{{- /* The first User-Agent counts, so the probe's own wins. */}}
- name: probes
  expression: >-
    variables.localProbes.map(probe, {"at": probe.of.at, "action": probe.of.action,
    "name": probe.of.name, "flag": dyn(probe.of.name + "," + string(probe.of.seconds) + "s=" + probe.target + probe.headers
    + "\nUser-Agent: kube-probe/{{ .Capabilities.KubeVersion.Major }}.{{ .Capabilities.KubeVersion.Minor }}")})
{{- end }}
