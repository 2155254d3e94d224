package io.cairn.client;

import io.cairn.api.StrictUtf8;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;

/**
 * The encoding of a {@link Tuple}: the type codes for bytes, text and integers of FoundationDB's
 * tuple layer. FoundationDB's own library is not used, because it contains native code.
 *
 * <p>Each tuple has exactly one encoding, and unpacking refuses all others.
 */
final class TupleBytes {

  private static final int BYTES = 0x01;
  private static final int TEXT = 0x02;

  /** The code of 0. An integer of n bytes has this code plus n, or minus n if it is negative. */
  private static final int ZERO = 0x14;

  /** Follows a zero byte that does not end its part. No part begins with it. */
  private static final byte ESCAPE = (byte) 0xff;

  private TupleBytes() {}

  static byte[] pack(Object[] parts) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    for (int index = 0; index < parts.length; index++) {
      if (parts[index] instanceof Long number) {
        writeInteger(number, out);
      } else if (parts[index] instanceof String text) {
        writeEscaped(TEXT, utf8(text, index), out);
      } else {
        writeEscaped(BYTES, (byte[]) parts[index], out);
      }
    }
    return out.toByteArray();
  }

  private static byte[] utf8(String text, int index) {
    byte[] bytes = StrictUtf8.encodeOrNull(text);
    if (bytes == null) {
      throw new IllegalArgumentException(
          "Part %s of the tuple has half a surrogate pair at position %s: it is not text."
              .formatted(index, StrictUtf8.indexOfLoneSurrogate(text)));
    }
    return bytes;
  }

  private static void writeEscaped(int code, byte[] bytes, ByteArrayOutputStream out) {
    out.write(code);
    for (byte each : bytes) {
      out.write(each);
      if (each == 0) {
        out.write(ESCAPE);
      }
    }
    out.write(0);
  }

  private static void writeInteger(long number, ByteArrayOutputStream out) {
    int code = codeOf(number);
    long bits = number < 0 ? number - 1 : number; // one's complement
    out.write(code);
    for (int index = Math.abs(code - ZERO) - 1; index >= 0; index--) {
      out.write((int) (bits >>> (index * Byte.SIZE)));
    }
  }

  private static int codeOf(long number) {
    long magnitude = number < 0 ? -number : number; // unsigned, so also right for the minimum
    int length = Long.BYTES - Long.numberOfLeadingZeros(magnitude) / Byte.SIZE;
    return ZERO + Long.signum(number) * length;
  }

  /** Returns the first key after all tuples that begin with this one. */
  static byte[] endOfRange(byte[] packed) {
    byte[] end = Arrays.copyOf(packed, packed.length + 1);
    end[packed.length] = ESCAPE;
    return end;
  }

  static boolean beginsPart(byte code) {
    return code == BYTES || code == TEXT || Math.abs(code - ZERO) <= Long.BYTES;
  }

  static List<Object> unpack(byte[] key) {
    List<Object> parts = new ArrayList<>();
    ByteBuffer in = ByteBuffer.wrap(key);
    while (in.hasRemaining()) {
      int start = in.position();
      byte code = in.get();
      if (!beginsPart(code)) {
        throw noTuple(start, "has the unknown type 0x" + HexFormat.of().toHexDigits(code));
      }
      parts.add(
          switch (code) {
            case BYTES -> readEscaped(in, start);
            case TEXT -> readText(in, start);
            default -> readInteger(code, in, start);
          });
    }
    return parts;
  }

  private static String readText(ByteBuffer in, int start) {
    String text = StrictUtf8.decodeOrNull(readEscaped(in, start));
    if (text == null) {
      throw noTuple(start, "is not UTF-8 text");
    }
    return text;
  }

  private static byte[] readEscaped(ByteBuffer in, int start) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    while (in.hasRemaining()) {
      byte each = in.get();
      if (each == 0) {
        if (!in.hasRemaining() || in.get(in.position()) != ESCAPE) {
          return bytes.toByteArray();
        }
        in.position(in.position() + 1);
      }
      bytes.write(each);
    }
    throw noTuple(start, "is cut short");
  }

  private static long readInteger(int code, ByteBuffer in, int start) {
    int length = Math.abs(code - ZERO);
    if (in.remaining() < length) {
      throw noTuple(start, "is cut short");
    }
    long bits = code < ZERO ? -1 : 0;
    for (int index = 0; index < length; index++) {
      bits = (bits << Byte.SIZE) | Byte.toUnsignedLong(in.get());
    }
    long number = code < ZERO ? bits + 1 : bits;
    if (codeOf(number) != code) {
      throw noTuple(start, "is not the shortest form of a signed integer of 64 bits");
    }
    return number;
  }

  private static IllegalArgumentException noTuple(int start, String fault) {
    return new IllegalArgumentException(
        "The key is not a tuple: the part at byte %s %s.".formatted(start, fault));
  }
}
