package io.cairn.cli.rows;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The formats of import and export. */
public enum RowFormat {
  /** Key, tab, value; see {@link TsvCodec}. */
  TSV,
  /** One JSON object per line; see {@link JsonLinesCodec}. */
  JSONL,
  /** Each line is a key, and its number is the value; see {@link LinesCodec}. Only for import. */
  LINES;

  /** Returns the codec with this format's default {@link Notation} for keys and values. */
  public RowCodec newCodec() {
    return newCodec(Notation.PLAIN);
  }

  /**
   * Returns the codec with the given notation for keys and values.
   *
   * @param notation ignored for JSON, which has its own
   */
  public RowCodec newCodec(Notation notation) {
    return switch (this) {
      case TSV -> new TsvCodec(notation == Notation.PLAIN ? Notation.ESCAPED : notation);
      case JSONL -> new JsonLinesCodec();
      case LINES -> new LinesCodec(notation);
    };
  }

  /** Returns the format that a file's name indicates, or null if it indicates none. */
  public static @Nullable RowFormat ofFileNameOrNull(String fileName) {
    String name = fileName.toLowerCase(Locale.ROOT);
    if (name.endsWith(".tsv")) {
      return TSV;
    }
    if (name.endsWith(".jsonl") || name.endsWith(".ndjson") || name.endsWith(".json")) {
      return JSONL;
    }
    return null;
  }
}
