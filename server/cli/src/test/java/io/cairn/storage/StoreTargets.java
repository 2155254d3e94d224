package io.cairn.storage;

import io.cairn.fuzz.FuzzTarget;
import io.cairn.storage.db.NativeLibrary;
import io.cairn.storage.format.StoredValue;
import io.cairn.storage.table.TableFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.rocksdb.EnvOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileWriter;

/** Table files, and the values in them. */
public final class StoreTargets {
  private StoreTargets() {}

  public static List<FuzzTarget> all() throws IOException {
    byte[] value = new byte[StoredValue.MAX_HEADER_BYTES + 3];
    StoredValue.writeHeader(value, 0, 1, 2, 3);
    return List.of(
        FuzzTarget.of(
            "stored-value", input -> StoredValue.parseOrNull(input, input.length, false), value),
        FuzzTarget.of("table", input -> TableFile.read(FuzzTarget.file(input)), table(value))
            .refusing(RocksDBException.class));
  }

  private static byte[] table(byte[] value) throws IOException {
    NativeLibrary.load();
    Path file = FuzzTarget.file(new byte[0]);
    try (EnvOptions environment = new EnvOptions();
        Options options = new Options();
        SstFileWriter writer = new SstFileWriter(environment, options)) {
      writer.open(file.toString());
      writer.put(new byte[] {1, 'k'}, value);
      writer.finish();
    } catch (RocksDBException failed) {
      throw new IOException(failed);
    }
    return Files.readAllBytes(file);
  }
}
