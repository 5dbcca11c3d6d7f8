{{- include "ostraka.check" . }}
{{- $scheme := empty .Values.tlsSecret | ternary "HTTP" "HTTPS" }}
{{- $labels := include "ostraka.labels" . | fromYaml }}
{{- $restore := .Values.restore }}
{{- if and $restore.time (not $restore.from) }}
{{- fail "restore.time needs restore.from" }}
{{- end }}
{{- if and $restore.from (eq (hasPrefix "s3://" ($restore.from | default "")) (not (empty $restore.claim))) }}
{{- fail "restore.from must be either s3://BUCKET/PREFIX, or /backups/RELEASE together with restore.claim" }}
{{- end }}
{{- if and $restore.from $restore.encrypt (not $restore.secret) }}
{{- fail "restore.encrypt needs restore.secret" }}
{{- end }}
{{- $account := and $restore.from $restore.serviceAccountName | default .Release.Name }}

{{- define "ostraka.hostEnv" -}}
- {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
- {name: ADDRESS, value: "$(POD_NAME).{{ include "ostraka.domain" . }}"}
# The root of a volume belongs to another user.
- {name: DATA_DIRECTORY, value: /data/db/host}
{{- end }}

{{- define "ostraka.hostMounts" -}}
{{ include "ostraka.mounts" . }}
- {name: secret, mountPath: /secret, readOnly: true}
- {name: data, mountPath: /data/db}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{ toJson $labels }}
  annotations: {ostraka.io/fixed-values: {{ include "ostraka.fixedValues" . | quote }}}
spec:
  serviceName: {{ .Release.Name }}
  replicas: {{ .Values.replicas }}
  # A host is not ready until its peers run.
  podManagementPolicy: Parallel
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
  selector:
    matchLabels: {{ toJson $labels }}
  # Nothing in the template may depend on the number of hosts.
  template:
    metadata:
      labels: {{ merge dict $labels .Values.podLabels | toJson }}
      {{- $checksum := include "ostraka.settings" . | sha256sum }}
      annotations: {{ merge (dict "ostraka.io/settings" $checksum) .Values.podAnnotations | toJson }}
    spec:
      {{- include "ostraka.pod" . | nindent 6 }}
      serviceAccountName: {{ quote $account }}
      automountServiceAccountToken: {{ .Values.localityFromNode }}
      terminationGracePeriodSeconds: {{ int .Values.terminationGracePeriodSeconds }}
      affinity:
        podAntiAffinity:
          {{- $term := dict "topologyKey" .Values.antiAffinity.topologyKey "labelSelector" (dict "matchLabels" $labels) }}
          {{- if .Values.antiAffinity.required }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - {{ toJson $term }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: {{ toJson $term }}
          {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: {{ .Values.zoneSpread }}
          labelSelector: {matchLabels: {{ toJson $labels }}}
      {{- if $restore.from }}
      initContainers:
        - name: restore
          {{- include "ostraka.container" . | nindent 10 }}
          command: [bash, /etc/ostraka/restore.sh]
          args:
            - {{ print "--from=" $restore.from | quote }}
            - {{ print "--time=" (required "restore.from needs restore.time" $restore.time) | quote }}
            {{- include "ostraka.archiveArgs" $restore | indent 12 }}
          env:
            {{- include "ostraka.hostEnv" . | nindent 12 }}
            - {name: SOURCE, value: {{ print $restore.from " at " $restore.time | quote }}}
            {{- include "ostraka.archiveEnv" (list . $restore) | indent 12 }}
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            {{- include "ostraka.hostMounts" . | nindent 12 }}
            {{- include "ostraka.archiveMounts" $restore | indent 12 }}
      {{- end }}
      containers:
        - name: ostraka
          {{- include "ostraka.container" . | nindent 10 }}
          command: [bash, /etc/ostraka/start.sh]
          args:
            - --http-bind-ip=0.0.0.0
            {{- if .Values.loadBalancer.enabled }}
            - --setParameter=loadBalancerPort=27016
            {{- end }}
            {{- range .Values.extraArgs }}
            - {{ quote . }}
            {{- end }}
          env:
            {{- include "ostraka.hostEnv" . | nindent 12 }}
            {{- if .Values.localityFromNode }}
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            {{- end }}
            {{- if $restore.from }}
            - {name: RESTORING, value: "true"}
            {{- end }}
            {{- include "ostraka.env" . | indent 12 }}
          ports:
            - {name: mongodb, containerPort: 27017}
            - {name: metrics, containerPort: 28017}
          resources: {{ toJson .Values.resources }}
          lifecycle:
            preStop:
              exec:
                command: [bash, /etc/ostraka/stop.sh, {{ lower $scheme }}, "{{ sub (int .Values.terminationGracePeriodSeconds) 60 }}"]
          # The members must catch up once, however long that takes. Later, a member that lags takes no router out of service.
          startupProbe:
            httpGet: {path: /health/caught-up, port: metrics, scheme: {{ $scheme }}}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 100000000
          livenessProbe:
            httpGet: {path: /health/live, port: metrics, scheme: {{ $scheme }}}
            timeoutSeconds: 10
            failureThreshold: 6
            terminationGracePeriodSeconds: 60
          readinessProbe:
            httpGet: {path: /health/ready, port: metrics, scheme: {{ $scheme }}}
            periodSeconds: 5
            timeoutSeconds: 5
          volumeMounts:
            {{- include "ostraka.hostMounts" . | nindent 12 }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
        {{- range .Values.sidecars }}
        - {{ toJson . }}
        {{- end }}
      volumes:
        {{- include "ostraka.volumes" (list . .Release.Name false) | nindent 8 }}
        {{- include "ostraka.keysVolume" (list . false) | nindent 8 }}
        {{- if $restore.from }}
        {{- include "ostraka.archiveVolumes" $restore | indent 8 }}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
        # With label tracking, Argo CD would prune a claim that no pod uses.
        annotations: {argocd.argoproj.io/sync-options: "Prune=false,Delete=false"}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ quote .Values.storage }}}}
        {{- with .Values.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
  labels: {{ toJson $labels }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{ toJson $labels }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ .Release.Name }}
  labels: {{ toJson $labels }}
{{- if .Values.localityFromNode }}
{{- $role := printf "ostraka:%s:%s" .Release.Namespace .Release.Name }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: {{ quote $role }}, labels: {{ toJson $labels }}}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: {{ quote $role }}, labels: {{ toJson $labels }}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ quote $role }}}
subjects:
  - {kind: ServiceAccount, name: {{ quote $account }}, namespace: {{ quote .Release.Namespace }}}
{{- end }}
