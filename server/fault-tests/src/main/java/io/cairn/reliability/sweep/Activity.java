package io.cairn.reliability.sweep;

import io.cairn.reliability.FaultyDisk.Fault;
import java.util.List;

/** The work that the threads of a running node do on its disk, and in which a fault may pass. */
enum Activity {
  FLUSH("rocksdb:high", 16, Fault.IO_ERROR_ONCE, Fault.NO_SPACE_ONCE),
  COMPACTION("rocksdb:low", 32, Fault.IO_ERROR_ONCE, Fault.NO_SPACE_ONCE, Fault.IO_ERROR),
  SCRUB("cairn-scrub", 40, Fault.IO_ERROR_ONCE, Fault.IO_ERROR),
  SCAN("cairn-scan", 4, Fault.IO_ERROR_ONCE, Fault.IO_ERROR),
  /** A watch reads the files of the log. */
  WATCH("cairn-feed", 2, Fault.IO_ERROR_ONCE, Fault.IO_ERROR),
  /** The log is appended to and synced, and gets its next segment. */
  LOG("cairn-log", 16, Fault.IO_ERROR_ONCE, Fault.NO_SPACE_ONCE);

  /** The beginning of the names of its threads. */
  final String threads;

  /** About the number of operations after which its work repeats. */
  final int operations;

  @SuppressWarnings("ImmutableEnumChecker") // made by List.of
  final List<Fault> faults;

  Activity(String threads, int operations, Fault... faults) {
    this.threads = threads;
    this.operations = operations;
    this.faults = List.of(faults);
  }
}
