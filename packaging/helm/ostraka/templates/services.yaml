# Gives every server a DNS name in one domain, which one wildcard certificate covers.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "ostraka.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "ostraka.labels" . | nindent 4 }}
  ports:
    - {name: server, port: 27017}
    - {name: metrics, port: 28017}
{{- if .Values.loadBalancer.enabled }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-balanced
  labels: {{- include "ostraka.labels" . | nindent 4 }}
  annotations: {{ toJson .Values.loadBalancer.annotations }}
spec:
  type: {{ .Values.loadBalancer.type }}
  selector:
    {{- include "ostraka.labels" . | nindent 4 }}
    app.kubernetes.io/component: router
  ports:
    - {name: balanced, port: 27017, targetPort: 27016}
{{- end }}
