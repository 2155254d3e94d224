package io.cairn.replication.simulator;

/**
 * The statistics of a run.
 *
 * @param micros the simulated time
 * @param operations the operations of all clients
 * @param confirmedWrites writes that were confirmed
 * @param conditionsMet confirmed writes that had a condition
 * @param conditionsNotMet writes that did not happen because of their condition
 * @param transactionsDone transactions that have written or read
 * @param transactionsNotDone transactions that did nothing, because a condition was not met
 * @param expiries keys that expired
 * @param leaderships epochs that had a leader
 * @param restores disks that were replaced by an old copy
 * @param oldCopies old copies on which a node refused to run
 * @param secondProcesses processes on a copied data directory, beside the original
 * @param takeovers such processes that took the place of a failed original
 * @param unmounts data directories that were not mounted at a start
 * @param missingFolders starts that failed because the folder of a shard was missing
 * @param rebuilds replicas that were rebuilt from a snapshot
 * @param partitions links that were cut
 * @param cuts cuts of logs
 * @param offersPlaced writes that were cut off and written again by another leader
 * @param offersSuperseded writes that were cut off and dropped, because their key had a newer
 *     change
 * @param overloads writes and reads that were refused because of a limit
 * @param leaseReads STRONG reads that a leader answered by its lease
 * @param sessionReads reads that a replica answered because it had what the client had seen
 * @param freshReads session reads with a limit on staleness
 * @param forced leaders that were forced, with loss of data
 * @param divisions replicas of new shards that nodes created from their replica of the simulated
 *     shard
 * @param merges new shards that were merged again
 * @param deletions replicas that nodes have deleted, because other nodes held the shard
 * @param feedMessages messages of change feeds, each of which was checked
 * @param feedRestarts crashes of subscribers, which then continued from a saved position
 * @param feedsTrimmed feeds that had to begin again, because the log was trimmed
 * @param undecided histories that took too long to check, or whose correct outcome cannot be
 *     determined
 */
public record Summary(
    long events,
    long micros,
    int replicas,
    int operations,
    int confirmedWrites,
    int conditionsMet,
    int conditionsNotMet,
    int transactionsDone,
    int transactionsNotDone,
    int expiries,
    int leaderships,
    int crashes,
    int stops,
    int wipes,
    int restores,
    int oldCopies,
    int secondProcesses,
    int takeovers,
    int unmounts,
    int missingFolders,
    int rebuilds,
    int partitions,
    int pauses,
    int cuts,
    int offersPlaced,
    int offersSuperseded,
    int overloads,
    int leaseReads,
    int sessionReads,
    int freshReads,
    int forced,
    int divisions,
    int merges,
    int deletions,
    int feedMessages,
    int feedRestarts,
    int feedsTrimmed,
    int undecided) {}
