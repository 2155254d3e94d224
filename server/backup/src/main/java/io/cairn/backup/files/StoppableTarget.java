package io.cairn.backup.files;

import java.io.IOException;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;

/**
 * A {@code Target} that cancels its caller at the next access once a condition holds. An interrupt
 * would fail a read instead, and a healthy run could then be deleted as damaged.
 */
public record StoppableTarget(Target target, BooleanSupplier isStopped) implements Target {
  private Target open() {
    if (isStopped.getAsBoolean()) {
      throw new CancellationException();
    }
    return target;
  }

  @Override
  public void create(String name, byte[] content) throws IOException {
    open().create(name, content);
  }

  @Override
  public byte[] read(String name) throws IOException {
    return open().read(name);
  }

  @Override
  public Map<String, Long> list() throws IOException {
    return open().list();
  }

  @Override
  public NavigableMap<String, Long> list(String run, String after, int limit) throws IOException {
    return open().list(run, after, limit);
  }

  @Override
  public void delete(String name) throws IOException {
    open().delete(name);
  }

  @Override
  public String place(String name) {
    return target.place(name);
  }
}
