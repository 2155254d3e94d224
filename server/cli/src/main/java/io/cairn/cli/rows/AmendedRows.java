package io.cairn.cli.rows;

import com.google.common.primitives.Bytes;
import io.cairn.client.Tuple;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The rows of a file, with a prefix before each key, and a TTL for those that have no expiry.
 *
 * @param isTuple true if the prefix is a tuple, which only other tuples can follow
 * @param ttlMillis 0 for none
 */
public record AmendedRows(RowReader rows, byte[] prefix, boolean isTuple, long ttlMillis)
    implements RowReader {

  @Override
  public @Nullable Row nextOrNull() throws IOException, BadRowException {
    Row row = rows.nextOrNull();
    // An empty key is refused later, which a prefix must not hide.
    if (row == null || row.key().length == 0 || (prefix.length == 0 && ttlMillis == 0)) {
      return row;
    }
    if (isTuple && Tuple.unpackOrNull(row.key()) == null) {
      throw new BadRowException("the key is not a tuple, but --prefix is");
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
