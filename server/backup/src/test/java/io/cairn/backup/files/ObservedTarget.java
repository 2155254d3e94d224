package io.cairn.backup.files;

import java.io.IOException;
import java.util.Map;
import java.util.function.Consumer;

/** A directory that tells a test of each read, before the read returns. */
public record ObservedTarget(Target target, Consumer<byte[]> onRead) implements FakeTarget {
  @Override
  public void create(String name, byte[] content) throws IOException {
    target.create(name, content);
  }

  @Override
  public byte[] read(String name) throws IOException {
    return observed(target.read(name));
  }

  @Override
  public byte[] read(String name, int position, int length) throws IOException {
    return observed(target.read(name, position, length));
  }

  private byte[] observed(byte[] bytes) {
    onRead.accept(bytes);
    return bytes;
  }

  @Override
  public Map<String, Long> list() throws IOException {
    return target.list();
  }

  @Override
  public void delete(String name) throws IOException {
    target.delete(name);
  }

  @Override
  public String place(String name) {
    return target.place(name);
  }
}
