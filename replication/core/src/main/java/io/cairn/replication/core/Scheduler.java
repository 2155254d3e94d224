package io.cairn.replication.core;

/** Schedules tasks with a finer or longer delay than the 50 ms tick offers. */
@FunctionalInterface
public interface Scheduler {
  /** Runs the task later, unless the process ends before. Any thread may call it. */
  void after(long millis, Runnable task);
}
