package io.cairn.replication.simulator;

/** Counts the events of a run, for its summary. */
final class Counts {
  int disks;
  long starts;
  int confirmedWrites;
  int conditionsMet;
  int conditionsNotMet;
  int transactionsDone;
  int transactionsNotDone;
  int expiries;
  int crashes;
  int stops;
  int wipes;
  int restores;
  int oldCopies;
  int secondProcesses;
  int takeovers;
  int unmounts;
  int missingFolders;
  int rebuilds;
  int partitions;
  int pauses;
  int operatorChanges;
  int undecided;
  int cuts;
  int forced;
  int offersPlaced;
  int offersSuperseded;
  int overloads;
  int leaseReads;
  int sessionReads;
  int freshReads;
  int divisions;
  int merges;
  int deletions;
  int feedMessages;
  int feedRestarts;
  int feedsTrimmed;

  /** Returns how often a disk was wiped, unmounted or replaced by a copy. */
  int lostDisks() {
    return wipes + restores + takeovers + unmounts;
  }
}
