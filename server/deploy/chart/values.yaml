# Required: your build of server/deploy/Dockerfile, with its tag.
image: ""
imagePullSecrets: []

# Before you lower this, drain the nodes with the highest numbers.
nodes: 3
# The first 1, 3 or 5 nodes agree on the cluster's metadata.
members: 3

# A Secret with tls.crt, tls.key (PKCS#8) and ca.crt. Every node uses it.
tlsSecret: ""
# A Secret with access.yaml, the file of users and roles. Without it every caller may do everything.
accessSecret: ""
# Instead of tlsSecret. Whoever reaches the pods may then read and change everything.
insecure: false

# Further settings of the nodes, such as `limits.max-value: 2MiB`. A change restarts them one after the other.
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
nodeSelector: {}
tolerations: []
podAnnotations: {}
serviceType: ClusterIP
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
  resources:
    requests: {cpu: 100m, memory: 1Gi}
