package io.cairn.cli.rows;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The formats of import and export. */
public enum RowFormat {
  /** Key, tab, value. */
  TSV,
  /** Key, comma or another delimiter, value; with quotes as in RFC 4180. */
  CSV,
  /** One JSON object per line; see {@link JsonLinesCodec}. */
  JSONL,
  /** Each line is a key, and its number is the value. Only for import. */
  LINES;

  public boolean isTable() {
    return this == TSV || this == CSV;
  }

  /** Returns the format that a file's name indicates, or null if it indicates none. */
  public static @Nullable RowFormat ofFileNameOrNull(String fileName) {
    String name = fileName.toLowerCase(Locale.ROOT);
    if (name.endsWith(".tsv")) {
      return TSV;
    }
    if (name.endsWith(".csv")) {
      return CSV;
    }
    if (name.endsWith(".jsonl") || name.endsWith(".ndjson") || name.endsWith(".json")) {
      return JSONL;
    }
    return null;
  }
}
