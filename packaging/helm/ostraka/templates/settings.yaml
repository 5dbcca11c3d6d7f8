{{- include "ostraka.check" . }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "ostraka.labels" . | nindent 4 }}
data:
  # A pod reads this only when it starts, so a change restarts none.
  hosts: {{ include "ostraka.hosts" . | quote }}
  {{- include "ostraka.settings" . | nindent 2 }}
