package io.cairn.node.thread;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/** Hands many small tasks to a single thread as one, at the end of the caller's {@link Round}. */
public final class Inbox implements Executor {

  private final Executor thread;
  private final AtomicBoolean isPlanned = new AtomicBoolean();
  private final Runnable plan = this::plan;
  private List<Runnable> tasks = new ArrayList<>(); // guarded by this

  /**
   * @param thread must stop the node if a task throws, because the tasks after that one are lost
   */
  public Inbox(Executor thread) {
    this.thread = thread;
  }

  @Override
  public void execute(Runnable task) {
    synchronized (this) {
      tasks.add(task);
    }
    Round.atEnd(plan);
  }

  private void plan() {
    if (isPlanned.compareAndSet(false, true)) {
      thread.execute(this::runAll);
    }
  }

  private void runAll() {
    isPlanned.set(false);
    List<Runnable> due;
    synchronized (this) {
      due = tasks;
      tasks = new ArrayList<>();
    }
    due.forEach(Runnable::run);
  }
}
