{{- $certificate := genSelfSignedCert .Release.Name nil nil 1 }}
apiVersion: v1
kind: ConfigMap
metadata: {name: files}
data:
  tls.pem: {{ print $certificate.Cert $certificate.Key | quote }}
  {{- (.Files.Glob "files/*").AsConfig | nindent 2 }}
