{{- define "ostraka.labels" -}}
app.kubernetes.io/name: ostraka
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "ostraka.domain" -}}
{{ .Release.Name }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "ostraka.hosts" -}}
{{- range $i := until (int .Values.replicas) }}
{{- if $i }},{{ end }}{{ $.Release.Name }}-{{ $i }}.{{ include "ostraka.domain" $ }}:27017
{{- end }}
{{- end }}

{{/* Each template starts with this, because Helm reports only the first error, and the values may be those of 0.8.0. */}}
{{- define "ostraka.check" -}}
{{- $old := pick .Values "shards" "zones" "config" "shard" "router" "rolloutStepSeconds" "serviceMonitor" | keys | sortAlpha }}
{{- if lookup "apps/v1" "StatefulSet" .Release.Namespace (print .Release.Name "-config") }}
{{- fail (print "This chart cannot upgrade a release with separate config servers and shards. " (include "ostraka.howToMove" .)) }}
{{- else if $old }}
{{- fail (print "Only the chart of 0.8.0 has these values: " (join ", " $old) ". See values.yaml. " (include "ostraka.howToMove" .)) }}
{{- else if not (regexMatch "^[a-z][-a-z0-9]{0,39}$" .Release.Name) }}
{{- fail "The release name must start with a letter, and have at most 40 letters, digits and hyphens." }}
{{- end }}
{{- end }}

{{- define "ostraka.howToMove" -}}
To move its data, install a release with another name, and restore a backup into it or run 'ostraka sync'. See docs/operations/kubernetes.md.
{{- end }}

{{- define "ostraka.pod" -}}
{{- $values := .Values -}}
enableServiceLinks: false
imagePullSecrets: {{ toJson $values.image.pullSecrets }}
nodeSelector: {{ toJson $values.nodeSelector }}
tolerations: {{ toJson $values.tolerations }}
{{- with $values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
securityContext:
  runAsNonRoot: true
  {{- if not $values.assignedUserIds }}
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  {{- end }}
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- end }}

{{/* The pod of a tool has another name than the hosts, whose Service would otherwise select it. Takes (list ROOT TOOL). */}}
{{- define "ostraka.toolLabels" -}}
{{- dict "app.kubernetes.io/name" (print "ostraka-" (index . 1)) "app.kubernetes.io/instance" (index . 0).Release.Name | toJson }}
{{- end }}

{{/* Takes (list ROOT TOOL). */}}
{{- define "ostraka.jobMetadata" -}}
labels: {{ merge (include "ostraka.toolLabels" . | fromJson) (index . 0).Values.podLabels | toJson }}
annotations: {{ toJson (index . 0).Values.jobAnnotations }}
{{- end }}

{{- define "ostraka.container" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
securityContext:
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities: {drop: [ALL]}
{{- end }}

{{/* A restarted pod has a new address, and Java would cache the old one for 30 seconds. */}}
{{- define "ostraka.env" -}}
{{- $dns := printf "-Dsun.net.inetaddr.ttl=1 -Dsun.net.inetaddr.negative.ttl=1 %s" (get .Values.env "JDK_JAVA_OPTIONS") }}
{{- range $name, $value := merge (dict "JDK_JAVA_OPTIONS" (trim $dns)) .Values.env }}
- {name: {{ quote $name }}, value: {{ quote $value }}}
{{- end }}
{{- end }}

{{- define "ostraka.mounts" -}}
- {name: tmp, mountPath: /tmp}
- {name: settings, mountPath: /etc/ostraka, readOnly: true}
{{- if .Values.tlsSecret }}
- {name: tls, mountPath: /tls, readOnly: true}
{{- end }}
{{- end }}

{{/* Takes (list ROOT CONFIG_MAP OPTIONAL). */}}
{{- define "ostraka.volumes" -}}
{{- $root := index . 0 -}}
- {name: tmp, emptyDir: {}}
- {name: settings, configMap: {name: {{ index . 1 }}}}
{{- with $root.Values.tlsSecret }}
- {name: tls, secret: {secretName: {{ quote . }}, defaultMode: 0440, optional: {{ index $ 2 }}}}
{{- end }}
{{- end }}

{{/* Takes (list ROOT OPTIONAL). */}}
{{- define "ostraka.keysVolume" -}}
- {name: secret, secret: {secretName: {{ (index . 0).Values.secret | quote }}, defaultMode: 0440, optional: {{ index . 1 }}}}
{{- end }}

{{/* The values that a running cluster cannot change. */}}
{{- define "ostraka.fixedValues" -}}
TLS={{ not (empty .Values.tlsSecret) }} clusterDomain={{ .Values.clusterDomain }}
{{- end }}

{{/* The files in /etc/ostraka that do not depend on the number of hosts. */}}
{{- define "ostraka.settings" -}}
server.conf: |
  net:
    port: 27017
    http: {port: 28017}
    {{- if .Values.tlsSecret }}
    tls:
      mode: requireTLS
      certificateKeyFile: /tmp/server.pem
      CAFile: /tls/ca.crt
      allowConnectionsWithoutCertificates: true
    {{- end }}
  security:
    keyFile: /tmp/keyfile
  setParameter:
    enableLocalhostAuthBypass: false
{{ (.Files.Glob "files/*.sh").AsConfig }}
{{- end }}
