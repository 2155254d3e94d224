package io.cairn.replication.core;

/** The timer of a process, for the rules that wait for shorter or longer than a tick. */
@FunctionalInterface
public interface Scheduler {
  /** Runs the task later, unless the process ends before. Any thread may call it. */
  void after(long millis, Runnable task);
}
