package io.cairn.compare.client;

import io.cairn.rig.load.Answer;
import java.util.List;

/** Like a {@link Call}, for an operation on several different keys. */
@FunctionalInterface
public interface GroupCall {
  void start(List<Entry> entries, Answer answer);
}
