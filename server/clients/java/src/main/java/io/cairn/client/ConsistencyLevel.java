package io.cairn.client;

import io.cairn.v1.Consistency;

/** The guarantee of a write or a read. The default is {@link #STRONG}. */
public enum ConsistencyLevel implements WriteOption {
  /**
   * A write is confirmed when every in-sync replica has it on disk and it is committed; from then
   * on a read on any in-sync node returns it. A read is linearizable.
   */
  STRONG,
  /**
   * A write is confirmed when the leader has it on disk; followers get it later. A read is answered
   * by any node, with the data that this node has.
   */
  EVENTUAL,
  /**
   * Only for reads. Any replica may answer if it has all that this client has seen: the values that
   * it has read, and its own STRONG writes. Only committed data is returned. So a program reads
   * what it wrote, and never goes back in time, while its reads are spread over all replicas. If a
   * replica lacks something, the leader answers instead.
   */
  SESSION;

  static ConsistencyLevel fromWire(Consistency level) {
    return switch (level) {
      case CONSISTENCY_EVENTUAL -> EVENTUAL;
      case CONSISTENCY_SESSION -> SESSION;
      case CONSISTENCY_STRONG, CONSISTENCY_ONE_MOMENT, CONSISTENCY_UNSPECIFIED, UNRECOGNIZED ->
          STRONG;
    };
  }

  Consistency toWire() {
    return switch (this) {
      case STRONG -> Consistency.CONSISTENCY_STRONG;
      case EVENTUAL -> Consistency.CONSISTENCY_EVENTUAL;
      case SESSION -> Consistency.CONSISTENCY_SESSION;
    };
  }
}
