# Prometheus alerts for Cairn. Scrape each cluster in a job of its own, with "cairn" in the job's name.
groups:
  - name: cairn
    rules:
      - alert: CairnShardWithoutLeader
        expr: max by (job, shard) (cairn_leads) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Shard {{ $labels.shard }} has no leader, so its keys are not served.
          description: Start one of its in-sync replicas. `cairn cluster status` names them.

      - alert: CairnClusterDown
        expr: max by (job) (up{job=~".*cairn.*"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No node of {{ $labels.job }} answers.
          description: Start the nodes. If they run, check metrics-listen and the network.

      - alert: CairnStrongWritesRefused
        expr: max by (job) (cairn_under_min_insync) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A shard has too few in-sync replicas for STRONG writes.
          description: Start the missing nodes. `cairn cluster status` names them.

      - alert: CairnDiskStalled
        expr: max by (job, instance) (cairn_disk_stalled) == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: A sync hangs on {{ $labels.instance }}.
          description: The node confirms nothing meanwhile. Look at the disk and the kernel's log.

      - alert: CairnDiskSick
        expr: cairn_disk_sick == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: The disk of {{ $labels.instance }} hangs or crawls.
          description: Other nodes take over if they can. Look at the disk and the kernel's log.

      - alert: CairnRequestsFail
        expr: increase(cairn_refused_total{reason=~"DISK_FULL|DATA_CORRUPT|INTERNAL"}[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} answers requests with {{ $labels.reason }}."
          description: Sending them again does not help. Run `cairn cluster status`, and read the node's log.

      - alert: CairnNodeDown
        expr: up{job=~".*cairn.*"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer."
          description: Start the node. It catches up by itself.

      - alert: CairnAccessFilesDiffer
        expr: max by (job) (cairn_access_differs) > 0
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: A node has another access file than the others, or none.
          description: It may grant too much on its shards. `cairn cluster status` names it; give all nodes the same file.

      - alert: CairnNodeHasProblems
        expr: cairn_problems > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reports problems."
          description: "`cairn cluster status` prints a sentence for each."

      - alert: CairnFollowerBehind
        expr: max by (job, follower) (cairn_follower_lag_seconds) > 10
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.follower }} stays behind its leaders.
          description: Unless it is copying a shard, look at its log, its disk and its network.

      - alert: CairnLeadersChangeOften
        # Restarting five nodes in turn can move a shard's leader five times.
        expr: max by (job) (sum by (job, shard) (increase(cairn_elections_total[15m]))) > 8
        labels: {severity: warning}
        annotations:
          summary: The leader of a shard changes again and again.
          description: Look for restarts, starved processors and lost packets. Consider a longer cluster.failure-timeout.

      - alert: CairnDiskAlmostFull
        expr: cairn_disk_free_bytes / cairn_disk_size_bytes < 0.15
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanizePercentage }} of its disk left."
          description: Enlarge the disk, add a node or delete keys. Below log.disk-reserve puts are refused.

      - alert: CairnDiskSlow
        expr: >
          histogram_quantile(0.99, sum by (job, instance, le) (rate(cairn_stage_seconds_bucket{stage="fsync"}[5m]))) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: One sync in a hundred takes more than 100 ms on {{ $labels.instance }}.
          description: STRONG writes wait for the slowest in-sync replica. Look at what else uses the disk.

      - alert: CairnOverloaded
        expr: sum by (job, instance) (rate(cairn_refused_total{reason=~"OVERLOADED|STORE_BUSY"}[2m])) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} turns requests away."
          description: Send less at once, or add nodes.

      - alert: CairnExpiryLate
        expr: max by (job, instance) (cairn_expiry_lag_seconds) > 5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} deletes expired keys late."
          description: Puts with a time to live may be slowed down. Spread the expiry times, or add nodes.

      - alert: CairnCertificateExpires
        expr: cairn_certificate_expiry_seconds < 14 * 86400 unless cairn_certificate_ending == 0
        # cert-manager renews when the last third begins, and the new files take a while to arrive.
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A certificate of {{ $labels.instance }} has less than 14 days left.
          description: Replace the files. The node needs no restart.

      - alert: CairnBackupOverdue
        # A node that is cut off has an older note than the others. One without a note has the age NaN.
        expr: min by (job) (cairn_backup_overdue and cairn_backup_age_seconds >= 0) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The next backup of {{ $labels.job }} is overdue.
          description: Read the backup's log. If backups have ended on purpose, run `cairn backup dismiss cut`.

      - alert: CairnRestoreUnfinished
        expr: max by (job) (cairn_restores_unfinished) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: A restore into {{ $labels.job }} is unfinished, so keys may be missing.
          description: Unless it still runs, repeat it. To give it up, run `cairn backup dismiss restore`.

      - alert: CairnLinkBroken
        # Only links to peers that run, and one alert for all links: a bad host has many.
        expr: count by (job) (cairn_link_up == 0 and on (job, peer) count_values by (job) ("peer", cairn_node_id))
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Running nodes of {{ $labels.job }} cannot reach each other.
          description: Check firewalls and routes. `cairn cluster status` names the nodes and the port.

      - alert: CairnLinkLossy
        expr: count by (job) (avg_over_time(cairn_link_losses[5m]) > 2)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Packets are lost between nodes of {{ $labels.job }}.
          description: Look for a bad cable or a congested link. The metric cairn_link_losses names the nodes.

      - alert: CairnNodeStandsAside
        # A sick disk has its own alert. The range bridges the short returns of a node whose link flaps.
        expr: max by (job, instance) (max_over_time(cairn_standing_aside{cause!="sick_disk"}[2m])) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} stands aside because its links are broken, slow or lossy."
          description: Its shards have one in-sync replica fewer. `cairn cluster status` names the links.

      - alert: CairnNodeNotServing
        expr: cairn_serving == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} runs, but cannot serve calls."
          description: Its /servez says why. Usually it reaches no majority of the members.
