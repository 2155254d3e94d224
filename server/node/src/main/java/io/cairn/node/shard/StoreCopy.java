package io.cairn.node.shard;

import io.cairn.replication.core.feed.FeedSource;
import io.cairn.storage.StoreCursor;
import io.cairn.storage.StoredRecord;

/** The entries of a snapshot of the store, for a change feed that begins with them. */
public record StoreCopy(StoreCursor cursor) implements FeedSource.Copy {

  @Override
  public long appliedOffset() {
    return cursor.appliedOffset();
  }

  @Override
  public boolean next() {
    return cursor.next();
  }

  @Override
  public byte[] key() {
    return cursor.key();
  }

  public StoredRecord record() {
    return cursor.record();
  }

  @Override
  public void close() {
    cursor.close();
  }
}
