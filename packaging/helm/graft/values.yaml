# Three survive the loss of one, five of two. 0 stops the cluster and removes no member.
replicas: 3

image:
  repository: ""  # required: where you have pushed the image
  tag: ""         # default: the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: []

auth:
  password: ""        # of admin; default: a random one. Quote one of digits, or use --set-string
  existingSecret: ""  # instead: a Secret with the keys password and cluster-secret

tls:
  secretName: ""   # a Secret with tls.crt and tls.key; empty: clients cannot encrypt
  required: false  # refuses plain connections

# Further keys of lgraph.json: docs/reference/configuration.md. The chart sets directory, ports and members.
config: {}

# Further variables, such as the keys for backups to S3: [{secretRef: {name: s3}}]
envFrom: []

# Further volumes of each pod and their mounts, in Kubernetes' own form: for a jwks_file, a projected token, or the
# folders of imports and exports. The chart's volumes are named data, tmp, chart, secrets and tls.
extraVolumes: []
extraVolumeMounts: []

storage:
  size: 10Gi  # cannot be changed by an upgrade: see docs/operate/kubernetes.md
  className: ""

# The server's memory budget is 70 % of the limit, unless config has memory_limit_mb:
# docs/operate/memory-and-disks.md#memory.
resources:
  requests: {cpu: 500m, memory: 2Gi}
  limits: {memory: 2Gi}

# How long a stopping pod may wait for another member to return or catch up, if its stop would cost the majority.
# The last 120 s are for the stop itself.
terminationGracePeriodSeconds: 600

service:
  type: ClusterIP

clusterDomain: cluster.local
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}  # default: members prefer different machines
topologySpreadConstraints: []  # default: members prefer different zones

# A member takes its zone from its pod's label topology.kubernetes.io/zone. Kubernetes 1.34 and older do not set that
# label. With this setting the pods read their node's label instead, for which the chart creates a ClusterRole.
readZoneFromNode: false
