package io.cairn.compare.client;

import io.cairn.rig.load.Answer;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Puts that end when a watch of the same client reports them. */
public final class WatchedPuts {
  private final Map<ByteBuffer, Queue<Answer>> waiting = new ConcurrentHashMap<>();

  /**
   * Wraps a put so that it succeeds when the watch reports its change. It fails if the wrapped put
   * fails.
   */
  public Call call(Call put) {
    return (key, value, answer) -> {
      Queue<Answer> ofKey =
          waiting.computeIfAbsent(ByteBuffer.wrap(key), _ -> new ConcurrentLinkedQueue<>());
      ofKey.add(answer);
      put.start(
          key,
          value,
          new Answer() {
            @Override
            public void succeeded() {}

            @Override
            public void failed(Throwable cause) {
              if (ofKey.remove(answer)) {
                answer.failed(cause);
              }
            }
          });
    };
  }

  /** The watch reports a put of this key. */
  public void onChange(byte[] key) {
    Queue<Answer> ofKey = waiting.get(ByteBuffer.wrap(key));
    Answer answer = ofKey == null ? null : ofKey.poll();
    if (answer != null) {
      answer.succeeded();
    }
  }
}
