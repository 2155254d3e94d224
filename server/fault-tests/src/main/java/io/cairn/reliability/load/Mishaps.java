package io.cairn.reliability.load;

import io.cairn.reliability.bed.Moment;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** A list of failures, each with its time. Thread-safe. */
public final class Mishaps {
  private record Mishap(Moment at, String what) {}

  private final Queue<Mishap> all = new ConcurrentLinkedQueue<>();

  void add(Moment at, String what) {
    all.add(new Mishap(at, what));
  }

  public List<String> since(Moment start) {
    return all.stream()
        .filter(mishap -> mishap.at().isAfter(start))
        .map(mishap -> mishap.at() + " " + mishap.what())
        .toList();
  }
}
