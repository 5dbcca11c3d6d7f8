{{- include "ostraka.check" . }}
# Gives every host a DNS name in one domain, which one wildcard certificate covers. Clients reach a router also while its
# pod is not ready.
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
  selector: {{- include "ostraka.labels" . | nindent 4 }}
  ports:
    - {name: balanced, port: 27017, targetPort: 27016}
{{- end }}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "ostraka.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "ostraka.labels" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {app.kubernetes.io/instance: {{ quote .Release.Name }}}
            matchExpressions:
              - {key: app.kubernetes.io/name, operator: In, values: [ostraka, ostraka-backup, ostraka-job]}
    - from: {{ .Values.networkPolicy.clients | default (list (dict "podSelector" dict)) | toJson }}
      ports: [{port: 27016}, {port: 27017}, {port: 28017}]
{{- end }}
