# Configuration of a Cairn node: every setting with its default. Uncomment a setting to change it.
# Start with: cairn start --config <this file>. Flags and CAIRN_... variables override this file.

# Directory for all of the node's data. Created if it does not exist.
#data-dir: cairn-data

# The node's number in its cluster. It cannot change once the data directory exists. 0: use the directory's number, or 1 for a new directory.
# 0 to 65535
#node-id: 0

# Comma-separated keys at which a new cluster is split into shards. Used only when the cluster is created. Empty: one shard, which is fastest on most machines.
#split-keys: ""

# Address for client connections. Port 0 picks a free port.
#listen: 127.0.0.1:7400

# The host:port that clients are told to connect to. Empty: the listen address, with 0.0.0.0 replaced by the host that other nodes use for this node.
#advertise: ""

# HTTP address of /metrics, /livez, /servez and /readyz, or off to disable them. It has no TLS, so expose it only to trusted networks.
#metrics-listen: 127.0.0.1:7480

# Lets the node be open: reachable from other machines without TLS or without authentication, or without the access.file or tls.client-ca that it or its cluster had. Anyone who can connect may then read and change all data.
#insecure: false

# The node's certificate chain, PEM. Empty: no TLS.
#tls.certificate: ""

# The certificate's private key, PEM (PKCS#8, PKCS#1 or SEC1).
#tls.key: ""

# Certificate authorities for client certificates, PEM. Setting this requires mTLS from clients. Empty: clients need no certificate.
#tls.client-ca: ""

# With tls.client-ca, also admits clients without a certificate, such as users with a token. Also lets a node drop its tls.client-ca. Requires access.file.
#tls.client-certificate-optional: false

# Certificate authorities for mTLS between nodes, PEM. Each node's tls.certificate must be signed by one of them. Required in a cluster with TLS.
#tls.peer-ca: ""

# Comma-separated names, one of which a node's certificate must have as its common name or subject alternative name. Accepts wildcards such as *.example.org. Empty: with access.file or tls.client-ca, the hosts of the cluster's nodes and the subject of this node's certificate; otherwise any name.
#tls.peer-names: ""

# File that defines users and their permissions. Must be the same on all nodes. Empty: every admitted client has full access.
#access.file: ""

# The cluster's name. Must be the same on all its nodes, and unique among your clusters.
#cluster.name: ""

# The 1, 3 or 5 nodes that form the metadata quorum and hold the initial shards, as comma-separated node-id=host:peer-port/metadata-port. Must be the same on all nodes. Empty: a standalone node.
#cluster.members: ""

# The host:port for connections from other nodes. Empty: this node's address in cluster.members. Only nodes listed there may use 0.0.0.0.
#peer-listen: ""

# The node's failure domain, such as its rack or data centre. A shard's replicas are placed in different zones where possible. Empty: no zone.
#cluster.zone: ""

# For a node at another site. True: it stays in sync however slow its links are, so every STRONG write waits for it. False: it replicates asynchronously while they are slow. Empty: it stays in sync if the other in-sync replicas would all be in one other cluster.zone.
#cluster.distant: ""

# Lets one node lead all shards under load, while it has CPU to spare and every node holds every shard. False keeps the leaders spread. The controller's value counts, so set it on all members.
#cluster.gather-leaders: true

# How long a node may be silent before it is considered failed and its shards fail over. Extended up to 8 times for nodes with hundreds of shards.
# 200ms to 10m
#cluster.failure-timeout: 1s

# How long a follower may lag before it leaves the in-sync replicas, so that STRONG writes stop waiting for it.
# 100ms to 10m
#replication.lag-timeout: 1s

# Maximum unacknowledged log data in flight to one follower, divided among the node's shards.
# 1MiB to 1GiB
#replication.max-in-flight: 16MiB

# Rate limit for sending a snapshot to another node, in bytes per second.
# 1MiB to 1024GiB
#replication.snapshot-rate: 64MiB

# Maximum key size.
# 1B to 1MiB
#limits.max-key: 64KiB

# Maximum value size.
# 1B to 16MiB
#limits.max-value: 1MiB

# Maximum number of keys in one MultiGet or transaction.
# 1 to 100000
#limits.max-keys: 1000

# Maximum size of a request or a MultiGet response. Must fit one key and one value.
# 4KiB to 64MiB
#limits.max-message: 4MiB

# Memory for the requests and responses in flight, across all clients. Further requests are rejected with OVERLOADED. Results that slow readers have not read may take as much again. A small heap lowers this limit.
# 1MiB to 16GiB
#limits.max-in-flight: 64MiB

# Memory for writes that are accepted but not yet applied to a store, across all shards. Further writes are rejected with OVERLOADED. A small heap lowers this limit.
# 1MiB to 16GiB
#limits.max-unapplied: 64MiB

# Maximum number of STRONG reads per shard that are waiting for a commit.
# 1 to 10000000
#limits.max-waiting-reads: 100000

# Maximum number of open scans.
# 1 to 10000
#limits.max-scans: 64

# Approximate size of a scan's messages.
# 1KiB to 4MiB
#limits.scan-chunk: 64KiB

# Maximum number of concurrent calls per connection. Further calls queue in the client.
# 1 to 1000000
#limits.max-calls-per-connection: 4096

# Maximum size of the operations in flight on one pipelined stream. Further operations are rejected with OVERLOADED.
# 64KiB to 1GiB
#limits.max-pipelined: 8MiB

# Number of shards that get their own histograms, about 130 time series each. The remaining shards share one set, labelled shard=other.
# 0 to 100000
#limits.max-shard-histograms: 32

# Maximum number of open watches.
# 1 to 1000000
#feed.max-subscriptions: 10000

# Maximum number of keys and ranges in one watch.
# 1 to 100000
#feed.max-ranges: 1000

# Memory for watch events that clients have not read yet. At the limit, the watch that has gone unread the longest is reset, and its client can resume from its cursor.
# 1MiB to 16GiB
#feed.max-unsent: 64MiB

# Size of a preallocated write-ahead log file.
# 1MiB to 1GiB
#log.segment-size: 64MiB

# Maximum size of a log record, which is a batch of writes. Must fit one key and one value.
# 4KiB to 64MiB
#log.max-record: 4MiB

# Amount of log retained so that watches can resume, across all shards. Released when free disk space falls below twice log.disk-reserve.
# 0B to 1024GiB
#log.retention: 1GiB

# Free disk space below which puts are rejected with DISK_FULL. Deletes are accepted until a quarter of the reserve is left.
# 0B to 1024GiB
#log.disk-reserve: 256MiB

# Maximum number of log records that are waiting for an fsync. Further writes are batched into the next record (group commit).
# 1 to 1024
#log.max-unsynced-records: 8

# An fsync that takes longer is reported as a problem while it lasts. Raising this also delays the failover from a slow disk, which begins after 3/5 of this time, but no sooner than 3s.
# 10ms to 10m
#log.slow-sync: 5s

# Number of write ids remembered to make retries idempotent. Divided among the node's shards, with at least 10,000 per shard if the heap allows.
# 1 to 10000000
#retry-window: 100000

# Amount of log retained per shard to rebuild the retry window after a restart. The total for all shards is limited to the larger of this and log.retention.
# 1MiB to 1024GiB
#retry-window-bytes: 64MiB

# Size of the read cache that all shards share. 0: up to a quarter of the memory of the machine or container. With a Java heap below 768MiB, that default is capped at four times the heap.
# 0B to 1024GiB
#storage.block-cache: 0B

# Size of a shard's memtable. A full memtable is flushed to a table file.
# 64KiB to 1GiB
#storage.write-buffer: 32MiB

# Memory for the memtables of all shards, which are flushed early to stay within it. 0: an eighth of the memory of the machine or container, at most 256MiB, or a sixteenth if that memory is below 768MiB.
# 0B to 1024GiB
#storage.write-memory: 0B

# Amount of log after which a store is flushed. Crash recovery replays about this much.
# 1MiB to 1024GiB
#storage.flush-after: 128MiB

# Interval of the scrub, which reads all files of each shard to find corruption. 0s: never.
# 0ms to 8784h
#storage.scrub-every: 168h

# Rate limit of the scrub, in bytes per second.
# 1KiB to 1024GiB
#storage.scrub-rate: 16MiB

# Threads for reads that must go to the disk.
# 1 to 256
#storage.read-threads: 8

# Calls that take at least this long are logged with the stages that took the time, at most one per second for each stage. 0s: disabled.
# 0ms to 1h
#slow-call: 1s

# How many bytes of a key the slow-call log and the audit log show in clear. 0: no keys. Empty: the key's first part, such as sessions/, and a hash of the rest.
# 0 to 1024
#shown-key-bytes: ""

# Time allowed for a graceful shutdown: handing over leaderships, finishing calls and closing the stores. After that, the node exits anyway.
# 0ms to 10m
#drain-timeout: 5s
