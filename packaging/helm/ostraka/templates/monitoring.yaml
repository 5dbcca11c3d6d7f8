{{- include "ostraka.check" . }}
{{- $monitoring := .Values.monitoring }}
{{- $labels := merge (include "ostraka.labels" . | fromYaml) $monitoring.labels }}
{{- if $monitoring.serviceMonitor }}
{{- $secret := required "monitoring.serviceMonitor needs monitoring.secret" $monitoring.secret | quote }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ .Release.Name }}
  labels: {{ toJson $labels }}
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
        serverName: {{ $.Release.Name }}-0.{{ include "ostraka.domain" $ }}
      {{- end }}
{{- end }}
{{- if $monitoring.alerts }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ .Release.Name }}
  labels: {{ toJson $labels }}
spec: {{- .Files.Get "files/alerts.yml" | nindent 2 }}
{{- end }}
{{- if $monitoring.dashboard }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-dashboard
  labels: {{ merge (dict "grafana_dashboard" "1") $labels | toJson }}
data:
  ostraka.json: {{ .Files.Get "files/dashboard.json" | toJson }}
{{- end }}
