# The default values of the chart. docs/kubernetes.md explains how to install it.

image:
  # There is no public image. Build one with deploy/Dockerfile, and push it to your registry.
  repository: hearsay
  # The default is the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# The name of the hearsay cluster, which is the release name by default. Releases that form one
# cluster must have the same name, and it cannot be changed later.
cluster: ""

# Each region becomes a StatefulSet and a Service, both named RELEASE-REGION. A region can also have
# nodeSelector, affinity, tolerations, storageClass, and advertise. The last one is the host:port at
# which other nodes reach a pod if they cannot reach its IP address; it may contain $(POD_NAME).
#
# A region with one replica acknowledges writes at the level "region" from a single disk.
regions:
  - name: us-east
    replicas: 3
  - name: eu-west
    replicas: 3

# The peer ports, as host:port, of nodes that belong to the same cluster but not to this release. If
# there are any, the chart does not create the cluster, because it may already exist.
externalPeers: []

# The names of Secrets that must exist before the installation. Nodes reload them when they change.
secrets:
  # tls.crt, tls.key and ca.crt, as cert-manager writes them. The default is RELEASE-tls.
  tls: ""
  # cluster.key and tokens.json. The default is RELEASE-auth.
  auth: ""
  # Optional: tls.crt and tls.key of a second certificate for the client port, such as one from a public CA.
  apiTLS: ""

# Who may connect to each port, in addition to the pods of this release. Each list has the form of "from" in
# a NetworkPolicy, except that an empty list admits nobody. Probes and 'kubectl port-forward' need no entry.
networkPolicy:
  enabled: true
  # The pods of this namespace. Add an ipBlock for the clients of a LoadBalancer or NodePort Service.
  clients: [{podSelector: {}}]
  # The nodes of other releases that belong to the same cluster.
  peers: []
  admin: []
  # The pods of all namespaces, because Prometheus usually has its own.
  monitor: [{namespaceSelector: {}}]

# Run without TLS and tokens, and therefore without any Secret. Anyone who can reach a pod can then
# read and delete all data.
insecure: false

init:
  # Create the cluster at the first installation. 'helm template' cannot tell an installation from an
  # upgrade, so if you apply its output, turn this off once the cluster exists.
  enabled: true
  # A Secret whose key "token" is a token with the scope admin. The default is RELEASE-init.
  tokenSecret: ""

storage:
  size: 10Gi
  # The default is the default class of the Kubernetes cluster.
  className: ""

# A node keeps its heap within two thirds of the memory limit.
resources:
  requests: {cpu: 250m, memory: 512Mi}
  limits: {memory: 1Gi}

# The size of a node's cache for data on disk. With 0, it is an eighth of the memory limit, but between
# 64 and 1024 MiB. Allow twice this size in the memory request.
cacheSizeMiB: 0

# Which pods a region's Service routes to. With "reads", a node with a full or stalled disk stays in the
# Service, and the writes that reach it fail. With "writes" it leaves the Service, so a region in which
# all disks are full serves no reads either.
readyFor: reads

# How long a stopping node keeps serving, so that Kubernetes can remove it from the Service first.
shutdownDelaySeconds: 5

# The pods of a region are spread over these node labels.
topologySpread:
  keys: [topology.kubernetes.io/zone, kubernetes.io/hostname]
  # With DoNotSchedule, a pod stays pending rather than make the spread uneven.
  whenUnsatisfiable: ScheduleAnyway

service:
  type: ClusterIP
  annotations: {}

# A ServiceMonitor for the Prometheus operator, whose custom resources must be installed.
serviceMonitor:
  enabled: false
  interval: 15s
  # Labels by which your Prometheus selects ServiceMonitors.
  labels: {}
  # A Secret whose key "token" is a token with the scope metrics. The default is RELEASE-metrics.
  tokenSecret: ""

# When writes travel to other regions: immediate, or batched four times per bound. Batches save traffic, but a
# destroyed region loses its last one.
propagation: immediate
# The time within which a write must reach all nodes. Batches need at least 4s.
propagationBound: 1m

# More flags for 'hearsay node', such as --no-compression.
extraArgs: []

podAnnotations: {}
podLabels: {}
priorityClassName: ""
