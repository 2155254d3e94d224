package io.cairn.storage;

/** Runs {@link KeyValueStoreContract} on the in-memory store. */
class InMemoryStoreTest extends KeyValueStoreContract {
  private final InMemoryStore.Disk disk = new InMemoryStore.Disk();

  @Override
  KeyValueStore open() {
    return new InMemoryStore(disk);
  }

  @Override
  void crash(KeyValueStore running) {
    ((InMemoryStore) running).crash();
  }
}
