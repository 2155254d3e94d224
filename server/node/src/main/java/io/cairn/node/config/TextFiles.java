package io.cairn.node.config;

import static org.apache.commons.io.ByteOrderMark.UTF_16BE;
import static org.apache.commons.io.ByteOrderMark.UTF_16LE;
import static org.apache.commons.io.ByteOrderMark.UTF_32BE;
import static org.apache.commons.io.ByteOrderMark.UTF_32LE;
import static org.apache.commons.io.ByteOrderMark.UTF_8;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.Charset;
import java.nio.charset.CodingErrorAction;
import org.apache.commons.io.ByteOrderMark;
import org.apache.commons.io.input.BOMInputStream;

/** Turns the bytes of a user's file into text. */
public final class TextFiles {
  private TextFiles() {}

  /**
   * Returns the text after the byte order mark, if there is one.
   *
   * @param encoding of a file without a byte order mark
   * @param onError what happens to bytes that are not text in the file's encoding
   */
  @SuppressWarnings("deprecation") // a program may bring a commons-io that lacks the builder
  public static InputStreamReader reader(
      InputStream file, Charset encoding, CodingErrorAction onError) throws IOException {
    // Reading on through the BOMInputStream would hold back a pipe's short first line.
    InputStream in = new BufferedInputStream(file);
    in.mark(UTF_32BE.length());
    ByteOrderMark mark =
        new BOMInputStream(in, UTF_8, UTF_16BE, UTF_16LE, UTF_32BE, UTF_32LE).getBOM();
    in.reset();
    in.skipNBytes(mark == null ? 0 : mark.length());
    Charset charset = mark == null ? encoding : Charset.forName(mark.getCharsetName());
    return new InputStreamReader(
        in, charset.newDecoder().onMalformedInput(onError).onUnmappableCharacter(onError));
  }
}
