package io.cairn.api;

import io.cairn.v1.PipelineOperation;

/** The limits of a pipelined stream, for which client and node count bytes in the same way. */
public final class Pipelining {

  /** Limit of unanswered bytes until the node has sent its own limit. */
  public static final long INITIAL_UNANSWERED_BYTES = 64 << 10;

  /** Approximate memory overhead of one operation in tables and queues, in bytes. */
  private static final int OPERATION_BYTES = 128;

  private Pipelining() {}

  /** Returns the size with which an operation counts towards the limit of unanswered bytes. */
  public static long bytesOf(PipelineOperation operation) {
    return (long) operation.getSerializedSize() + OPERATION_BYTES;
  }
}
