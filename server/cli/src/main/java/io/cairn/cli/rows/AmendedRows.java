package io.cairn.cli.rows;

import com.google.common.primitives.Bytes;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The rows of a file, with a prefix before each key, and a TTL for those that have no expiry.
 *
 * @param ttlMillis 0 for none
 */
public record AmendedRows(RowReader rows, byte[] prefix, long ttlMillis) implements RowReader {

  @Override
  public @Nullable Row nextOrNull() throws IOException, BadRowException {
    Row row = rows.nextOrNull();
    // An empty key is refused later, which a prefix must not hide.
    if (row == null || row.key().length == 0 || (prefix.length == 0 && ttlMillis == 0)) {
      return row;
    }
    return new Row(
        Bytes.concat(prefix, row.key()),
        row.value(),
        row.expiresMillis(),
        row.ttlMillis() == 0 ? ttlMillis : row.ttlMillis());
  }

  @Override
  public long number() {
    return rows.number();
  }

  @Override
  public String unit() {
    return rows.unit();
  }
}
