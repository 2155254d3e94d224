package io.cairn.replication.core.command;

import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.WriteGuard;

/** Identifies a write, so that a retry is recognised. {@link Proposal} explains the fields. */
public record WriteId(long clientId, long sequence, long seenOffset, boolean firstAttempt) {
  public static final WriteId NONE = new WriteId(Operation.NO_CLIENT, 0, 0, true);

  public Proposal proposal(WriteGuard guard, Object context) {
    return new Proposal(guard, clientId, sequence, seenOffset, firstAttempt, context);
  }
}
