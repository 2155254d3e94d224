# Required: your build of deploy/Dockerfile, with its tag.
image: ""
imagePullSecrets: []

# Before you lower this, drain the nodes with the highest numbers.
nodes: 3
# The first 1, 3 or 5 nodes agree on the cluster's metadata.
members: 3
# Runs no node and no backup. The volumes stay.
stopped: false
# `helm upgrade` restarts the nodes in turn, and refuses that while one is down. With false it restarts none, and you
# run deploy/restart-pods.
rollingUpdate: true

# A Secret with tls.crt, tls.key and ca.crt. Every node uses it.
tlsSecret: ""
# A Secret with access.yaml, the file of users and roles.
accessSecret: ""
# Instead of accessSecret, with or without tlsSecret. Whoever reaches the pods may then read and change everything.
insecure: false

# Further settings of the nodes, such as `limits.max-value: 2MiB`. A change needs a restart.
settings: {}
# Further variables, as in a container's `env`, such as CAIRN_HEAP.
env: []

# Kubernetes does not let a later upgrade change these.
storage: {size: 20Gi, className: ""}
# A node sizes its heap and its cache by the memory limit.
resources:
  requests: {cpu: "1", memory: 2Gi}
  limits: {memory: 2Gi}

# No two nodes share a value of this label of machines. Empty: they may, which suits only a trial.
spreadOver: kubernetes.io/hostname
# Spreads the nodes evenly over the zones, and tells each its zone. Needs Kubernetes 1.35.
zones: false
# An existing service account for the nodes. Empty: the namespace's default one.
serviceAccountName: ""
# For the nodes' pods.
podAnnotations: {}

# For all pods: the nodes, the backup and the rescue pod.
nodeSelector: {}
tolerations: []
priorityClassName: ""
podLabels: {}
# Set a field to null to leave it to the platform.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}

# For the Service that clients call.
serviceType: ClusterIP
serviceAnnotations: {}
clusterDomain: cluster.local

# Runs `cairn backup follow`.
backup:
  enabled: false
  # s3://bucket/prefix. Empty: a volume of its own.
  target: ""
  storage: {size: 100Gi, className: ""}
  args: [--cut-every, 1m, --copy-every, 24h, --keep, 14d]
  # Needed with accessSecret: a Secret whose key `token` belongs to a user with the role backup.
  tokenSecret: ""
  # A Secret with variables, such as the credentials of the bucket.
  envSecret: ""
  # An existing service account, such as one with a role for the bucket.
  serviceAccountName: ""
  resources:
    requests: {cpu: 100m, memory: 1Gi}

# A pod with all rights, in which you run `cairn restore` and `cairn backup salvage`. It has the backup's envSecret,
# service account and resources, and a volume of the backup's size.
rescue:
  enabled: false
  # Existing volume claims, of backups or of stopped nodes. Each is mounted at /mnt/NAME.
  claims: []
  # For a new release: starts only this pod, and makes and mounts the claim of node 1.
  prepare: false
