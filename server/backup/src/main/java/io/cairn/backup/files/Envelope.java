package io.cairn.backup.files;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.util.Arrays;

/**
 * The header and checksum around the body of each backup file. {@link #seal} builds a file, and
 * {@link #read} checks one. This layout is the same in all format versions. Numbers are big-endian,
 * and sizes are in bytes.
 *
 * <pre>
 *   "CAIRNBAK"  format (4)  length of the file (4)  name of the file  body  CRC32C of all before (4)
 * </pre>
 *
 * @param body reads what follows the name
 * @param crc the file's checksum, by which the next file refers to it
 */
record Envelope(byte[] file, DataInputStream body, int crc) {

  /** The format that this release writes. Every release reads all earlier ones. */
  static final int FORMAT = 1;

  /** No file that Cairn writes comes near this size. */
  private static final int MAX_BYTES = 128 << 20;

  /** Twice the largest value that a node can be configured to accept. */
  private static final int MAX_FIELD_BYTES = 32 << 20;

  private static final byte[] MAGIC = "CAIRNBAK".getBytes(StandardCharsets.US_ASCII);
  private static final int HEADER_BYTES = MAGIC.length + 2 * Integer.BYTES;

  /** Writes the fields at the beginning of a body. */
  interface Fields {
    void write(DataOutputStream out) throws IOException;
  }

  /** Returns a file whose body is the fields and then the rest. */
  static byte[] seal(String name, Fields fields, ByteBuffer rest) throws IOException {
    ByteArrayOutputStream head = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(head);
    out.writeUTF(name);
    fields.write(out);
    int length = HEADER_BYTES + head.size() + rest.remaining() + Integer.BYTES;
    ByteBuffer file = ByteBuffer.allocate(length);
    file.put(MAGIC).putInt(FORMAT).putInt(length).put(head.toByteArray()).put(rest);
    return file.putInt(crcOf(file.array())).array();
  }

  /** Returns the checksum that a file claims to have. */
  static int sealOf(byte[] file) {
    return ByteBuffer.wrap(file).getInt(file.length - Integer.BYTES);
  }

  /**
   * Reads and checks a file.
   *
   * @param listedBytes its size when it was listed
   */
  static Envelope read(Target target, String name, long listedBytes) throws IOException {
    String place = target.place(name);
    if (listedBytes > MAX_BYTES) {
      throw new BadFileException(
          place,
          "is foreign: it is above the limit of "
              + (MAX_BYTES >> 20)
              + " MiB for a backup's files");
    }
    byte[] file;
    try {
      file = target.read(name);
    } catch (NoSuchFileException missing) {
      throw new BadFileException(place, "is missing");
    } catch (AccessDeniedException denied) {
      throw new BadFileException(place, "cannot be read: permission denied");
    }
    int crc = check(place, file);
    DataInputStream body =
        new DataInputStream(
            new ByteArrayInputStream(
                file, HEADER_BYTES, file.length - HEADER_BYTES - Integer.BYTES));
    String written = body.readUTF();
    if (!written.equals(name)) {
      throw new BadFileException(place, "is foreign: it was written as " + written);
    }
    return new Envelope(file, body, crc);
  }

  /** Returns the position in the file up to which the body has been read. */
  int position() throws IOException {
    return file.length - Integer.BYTES - body.available();
  }

  private static int check(String place, byte[] file) throws BadFileException {
    int compared = Math.min(file.length, MAGIC.length);
    if (!Arrays.equals(file, 0, compared, MAGIC, 0, compared)) {
      throw new BadFileException(place, "is foreign: it does not begin like a file of a backup");
    }
    if (file.length < HEADER_BYTES + Integer.BYTES) {
      throw new BadFileException(place, "is truncated: it has only " + file.length + " bytes");
    }
    ByteBuffer numbers = ByteBuffer.wrap(file);
    int format = numbers.getInt(MAGIC.length);
    int length = numbers.getInt(MAGIC.length + Integer.BYTES);
    if (file.length < length) {
      throw new BadFileException(
          place, "is truncated: it has " + file.length + " of " + length + " bytes");
    }
    int crc = crcOf(file);
    if (file.length != length || crc != sealOf(file)) {
      throw new BadFileException(place, "is damaged: its checksum is wrong");
    }
    if (format != FORMAT) {
      throw new BadFileException(
          place, "has format " + format + ", which only a newer release of Cairn can read");
    }
    return crc;
  }

  private static int crcOf(byte[] file) {
    return Extent.crcOf(file, 0, file.length - Integer.BYTES);
  }

  static void writeBytes(DataOutputStream out, byte[] bytes) throws IOException {
    out.writeInt(bytes.length);
    out.write(bytes);
  }

  static byte[] readBytes(DataInputStream in) throws IOException {
    int length = in.readInt();
    if (length < 0 || length > MAX_FIELD_BYTES) {
      throw new IOException(
          "a field of "
              + length
              + " bytes is above the limit of "
              + (MAX_FIELD_BYTES >> 20)
              + " MiB");
    }
    byte[] bytes = new byte[length];
    in.readFully(bytes);
    return bytes;
  }
}
