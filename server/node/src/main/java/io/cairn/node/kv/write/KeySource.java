package io.cairn.node.kv.write;

import com.google.protobuf.ByteString;
import io.cairn.replication.core.record.Operation;

/** Lets an operation be encoded directly from a protobuf message, without an intermediate copy. */
public record KeySource(ByteString bytes) implements Operation.ByteSource {
  @Override
  public int length() {
    return bytes.size();
  }

  @Override
  public void copyTo(byte[] target, int position) {
    bytes.copyTo(target, position);
  }
}
