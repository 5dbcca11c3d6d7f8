{{- if .Values.serviceMonitor.enabled }}
{{- $secret := required "serviceMonitor.enabled needs serviceMonitor.secret" .Values.serviceMonitor.secret | quote }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ .Release.Name }}
  labels: {{ merge (include "ostraka.labels" . | fromYaml) .Values.serviceMonitor.labels | toJson }}
spec:
  selector:
    matchLabels: {{- include "ostraka.labels" . | nindent 6 }}
  endpoints:
    - port: metrics
      # The alert OstrakaDown selects targets by this label.
      relabelings:
        - {action: replace, targetLabel: product, replacement: ostraka}
      basicAuth:
        username: {name: {{ $secret }}, key: username}
        password: {name: {{ $secret }}, key: password}
      {{- with .Values.tlsSecret }}
      scheme: https
      tlsConfig:
        ca: {secret: {name: {{ quote . }}, key: ca.crt}}
        serverName: {{ $.Release.Name }}-router-0.{{ include "ostraka.domain" $ }}
      {{- end }}
{{- end }}
