# Configuration of a Cairn node: every setting with its default. Remove the # before one to change it.
# Start with: cairn start --config <this file>. Flags and CAIRN_... variables go before it.

# Where the node keeps everything. Created if absent.
#data-dir: cairn-data

# The node's number in its cluster, fixed when the data directory is created. 0: as it was created; 1 for a new one.
# 0 to 65535
#node-id: 0

# Keys at which a new cluster divides its data into shards, separated by commas. Matters only when the cluster is founded. Empty: one shard, which is the fastest on most machines.
#split-keys: ""

# Deprecated, and has no effect: shards split as they grow. For several shards from the start, use split-keys.
# 0 to 256
#shards: 0

# Where clients call. Port 0: any free one.
#listen: 127.0.0.1:7400

# host:port that clients get as this node's address. Empty: the address of listen; if that is 0.0.0.0, the host by which other nodes call it.
#advertise: ""

# HTTP address of /metrics, /livez, /servez and /readyz. It has no TLS, so use it only in networks that you trust. The word off: none.
#metrics-listen: 127.0.0.1:7480

# Allows an address without TLS that other machines can reach. Anyone who reaches it may read and change everything.
#insecure: false

# The node's certificate chain, PEM. Empty: no TLS.
#tls.certificate: ""

# The certificate's private key, PEM (PKCS#8, PKCS#1 or SEC1).
#tls.key: ""

# Clients must show a certificate signed by one of these, PEM. Empty: any client may call.
#tls.client-ca: ""

# With tls.client-ca, also lets in clients without a certificate, such as users with a token. Needs access.file.
#tls.client-certificate-optional: false

# Nodes of a cluster show each other their tls.certificate. One of these must have signed it, PEM. Needed with cluster.members and TLS.
#tls.peer-ca: ""

# A node's certificate must have one of these as its common or alternative name, with commas between them. *.example.org stands for each host there. Empty: any name.
#tls.peer-names: ""

# The file of users and their rights, the same on all nodes. Empty: every caller may do everything.
#access.file: ""

# Name of the cluster, the same on all of its nodes and on no others.
#cluster.name: ""

# The 1, 3 or 5 nodes that agree on the cluster's metadata and hold its shards at first: node-id=host:peer-port/metadata-port, separated by commas. The same on all nodes. Empty: a standalone node.
#cluster.members: ""

# host:port where other nodes call this one. Empty: as in cluster.members. One of cluster.members may listen on 0.0.0.0.
#peer-listen: ""

# The node's failure domain, such as its rack or data centre. The replicas of a shard are in different zones if there are enough. Empty: no zone.
#cluster.zone: ""

# Keeps this node in sync however slow its links are, so that every STRONG write waits for it. For a replica at another site.
#cluster.distant: false

# After this time without a word from a node, it is taken to have failed: others take over what it leads. Up to 8 times as long for nodes with hundreds of shards.
# 200ms to 10m
#cluster.failure-timeout: 1s

# A replica whose disk is behind the leader's log for longer than this is no longer in sync: STRONG writes stop waiting for it.
# 100ms to 10m
#replication.lag-timeout: 1s

# Bytes of the log that are sent to one replica before it acknowledges any of them, divided among the shards of the node.
# 1MiB to 1GiB
#replication.max-in-flight: 16MiB

# Most bytes a second that a snapshot for another node may take.
# 1MiB to 1024GiB
#replication.snapshot-rate: 64MiB

# Largest key.
# 1B to 1MiB
#limits.max-key: 64KiB

# Largest value.
# 1B to 16MiB
#limits.max-value: 1MiB

# Keys that one MultiGet or one transaction may name.
# 1 to 100000
#limits.max-keys: 1000

# Largest request, and largest answer of a MultiGet. Must hold one key and one value.
# 4KiB to 64MiB
#limits.max-message: 4MiB

# Bytes of requests being served and of answers being sent, over all clients. Beyond it, requests are refused as OVERLOADED. A small heap lowers it.
# 1MiB to 16GiB
#limits.max-in-flight: 64MiB

# Memory for writes that are accepted and not yet applied to a store, for all shards together. Beyond it, writes are refused as OVERLOADED. A small heap lowers it.
# 1MiB to 16GiB
#limits.max-unapplied: 64MiB

# STRONG reads of a shard that may wait for a write to be committed.
# 1 to 10000000
#limits.max-waiting-reads: 100000

# Scans that may be open at the same time.
# 1 to 10000
#limits.max-scans: 64

# Approximate size of a scan's messages.
# 1KiB to 4MiB
#limits.scan-chunk: 64KiB

# Calls under way on one connection. The client's library holds back the others.
# 1 to 1000000
#limits.max-calls-per-connection: 4096

# Bytes of operations that may be unanswered on one pipelined stream. Beyond it, they are refused as OVERLOADED.
# 64KiB to 1GiB
#limits.max-pipelined: 8MiB

# Shards whose metrics include histograms of their own, about 110 series each. Further shards share those with the label shard=other.
# 0 to 100000
#limits.max-shard-histograms: 32

# Change feeds that may be open at the same time.
# 1 to 1000000
#feed.max-subscriptions: 10000

# Keys and ranges that one change feed may name.
# 1 to 100000
#feed.max-ranges: 1000

# Bytes of messages that clients of change feeds have not taken yet. Beyond it, the feed that was not read for the longest time is ended; its client continues where it was.
# 1MiB to 16GiB
#feed.max-unsent: 64MiB

# Size of a log file, filled ahead of use.
# 1MiB to 1GiB
#log.segment-size: 64MiB

# Largest group of writes that is made durable as one. Must hold one key and one value.
# 4KiB to 64MiB
#log.max-record: 4MiB

# Bytes of the logs of all shards that are kept for change feeds, so that they can continue at an older place. Given back when the disk has less than twice log.disk-reserve free.
# 0B to 1024GiB
#log.retention: 1GiB

# With less free space than this, puts are refused as DISK_FULL. Deletes are accepted until a quarter of it is left.
# 0B to 1024GiB
#log.disk-reserve: 256MiB

# Groups of writes that the log has taken and that are not on disk yet. Beyond it, writes gather for the next group.
# 1 to 1024
#log.max-unsynced-records: 8

# Deprecated, and has no effect: one sync always serves all shards.
# 2 to 10000
#log.sync-together: 5

# A sync to disk that takes longer is reported as a problem while it lasts.
# 10ms to 10m
#log.slow-sync: 5s

# Writes with an id that are remembered, to recognise one that is sent again. Divided among the shards of the node, and at least 10,000 for each if the heap allows.
# 1 to 10000000
#retry-window: 100000

# Bytes of a shard's log that are kept only for the retry window, so that it survives a restart. All shards together keep at most this or log.retention.
# 1MiB to 1024GiB
#retry-window-bytes: 64MiB

# Memory for data read from files, for all shards. 0: a quarter of the memory of the machine or container, less if that does not fit, and at most four times a Java heap below 768MiB.
# 0B to 1024GiB
#storage.block-cache: 0B

# Memory of one shard for data that is not in files yet. When it is full, it is written to a file.
# 64KiB to 1GiB
#storage.write-buffer: 32MiB

# Memory of all shards for data that is not in files yet. Beyond it, files are written early. 0: an eighth of the memory of the machine or container, at most 256MiB; a sixteenth below 768MiB.
# 0B to 1024GiB
#storage.write-memory: 0B

# Flush the store after this much log. A restart after a crash replays about as much.
# 1MiB to 1024GiB
#storage.flush-after: 128MiB

# Read all files of each shard this often, to find damage. 0s: never.
# 0ms to 8784h
#storage.scrub-every: 168h

# Bytes a second that the scrub reads.
# 1KiB to 1024GiB
#storage.scrub-rate: 16MiB

# Threads for reads that must go to the disk.
# 1 to 256
#storage.read-threads: 4

# Log calls that take this long, at most one a second. 0s: none.
# 0ms to 1h
#slow-call: 1s

# Longest time that a stop waits for new leaders, running calls and the stores. Then the node cuts off the rest and ends.
# 0ms to 10m
#drain-timeout: 5s
