image:
  # Required: where you pushed the image of packaging/docker/Dockerfile.
  repository: ""
  # Defaults to the chart's appVersion. Set a number with --set-string.
  tag: ""
  pullSecrets: []

# Required: a Secret with the keys keyfile and root-password.
secret: ""
# A Secret with tls.crt, tls.key and ca.crt. TLS cannot be switched on or off after the installation.
tlsSecret: ""

# The number of hosts: 1, or at least 3. Each adds a shard. Lowering it drains the last hosts, and keeps their volumes.
replicas: 3
storage: 100Gi
storageClass: ""
# A host sizes itself by its memory limit, so raise the limit and not only the request.
resources: {requests: {cpu: "1"}, limits: {memory: 4Gi}}
# Further options of `ostraka start`.
extraArgs: []
jobResources: {requests: {cpu: 100m}, limits: {memory: 1Gi}}

# Keeps the hosts on different nodes. If it is not required, it is preferred.
antiAffinity: {required: true, topologyKey: kubernetes.io/hostname}
# With DoNotSchedule, a pod waits rather than make the zones uneven.
zoneSpread: ScheduleAnyway
# Gives each host its node's zone as its locality. This creates a ClusterRole that can read Nodes.
localityFromNode: false
nodeSelector: {}
tolerations: []
priorityClassName: ""
# Leaves the user and group IDs to the platform, as OpenShift requires.
assignedUserIds: false
# A stopping pod waits until the others keep their majorities without it, for at most this time less 60 seconds.
terminationGracePeriodSeconds: 600
podLabels: {}
# A change restarts the hosts one at a time. Set a number with --set-string.
podAnnotations: {}
jobAnnotations: {}
# Environment variables of the chart's own containers.
env: {}
# Further containers and volumes of the hosts' pods, and further mounts of the server's container.
sidecars: []
extraVolumes: []
extraVolumeMounts: []
clusterDomain: cluster.local

# Lets only the release's own pods reach the members.
networkPolicy:
  enabled: false
  # The NetworkPolicy peers that may reach the routers and the metrics. Without any, all pods of the namespace may.
  clients: []

# One address for clients with loadBalanced=true. The balancer in front of it must send the PROXY protocol.
loadBalancer:
  enabled: false
  type: ClusterIP
  annotations: {}

backup:
  # Either a cron schedule,
  schedule: ""
  # or a daily backup and all writes since, for restores to any time.
  continuous: false
  # A Secret with the username and password of a user in admin with the role backup.
  # For S3, add AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_REGION, and ca.crt for a private CA.
  secret: ""
  # An existing service account for the backups, as for IRSA or EKS Pod Identity.
  serviceAccountName: ""
  # The time limit of a scheduled backup.
  deadlineSeconds: 86400
  # Either s3://bucket/prefix, with the URL of the store unless it is AWS,
  to: ""
  endpoint: ""
  # or an existing PersistentVolumeClaim.
  claim: ""
  # Encrypts with the Secret's key encryption-key, from `openssl rand -base64 32`.
  encrypt: false
  keep: 7
  # For example [--poll=10].
  extraArgs: []

# Fills a new release from the backup of a sharded cluster. Remove these values afterwards.
restore:
  # s3://bucket/prefix, or /backups/RELEASE on the claim.
  from: ""
  # Such as 2030-01-31T12:00:00Z, or a cluster time as SECONDS:INCREMENT.
  time: ""
  # These are as under backup, but the Secret needs no user. Every host mounts the claim, so it must allow many nodes.
  secret: ""
  serviceAccountName: ""
  endpoint: ""
  claim: ""
  encrypt: false
  # For example [--zones=HOST=eu].
  extraArgs: []

monitoring:
  # A Secret with a username and a password. The chart creates that user in admin, with the role clusterMonitor.
  secret: ""
  # For the Prometheus Operator: a ServiceMonitor that logs in as that user, and the alert rules.
  serviceMonitor: false
  alerts: false
  # A ConfigMap that Grafana's sidecar loads.
  dashboard: false
  # The labels by which your Prometheus selects them.
  labels: {}
