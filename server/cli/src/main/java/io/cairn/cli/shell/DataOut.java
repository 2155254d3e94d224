package io.cairn.cli.shell;

import io.cairn.api.Printable;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Pipe;
import java.nio.charset.StandardCharsets;

/**
 * The output stream for a command's data. When the reading process has closed the pipe, writing
 * throws {@link Closed}, which ends the command without a message, as {@code | head} expects. A
 * PrintStream would ignore the error.
 */
public final class DataOut extends OutputStream {

  /** Thrown when the reading process has closed the pipe, or the disk behind the stream is full. */
  public static final class Closed extends RuntimeException {
    private static final long serialVersionUID = 1L;

    Closed(IOException cause) {
      super(cause.getMessage(), cause);
    }

    public String reason() {
      return String.valueOf(getMessage());
    }

    /** True if the reading process has closed the pipe, which needs no error message. */
    public boolean readerIsGone() {
      // Java gives only the system's text for an error, in the user's language. So this provokes
      // the error, and compares.
      try {
        Pipe pipe = Pipe.open();
        pipe.source().close();
        try (Pipe.SinkChannel sink = pipe.sink()) {
          sink.write(ByteBuffer.allocate(1));
        }
        return false;
      } catch (IOException brokenPipe) {
        return reason().equals(brokenPipe.getMessage());
      }
    }
  }

  private final OutputStream stream;
  private boolean broken;

  public DataOut(OutputStream stream) {
    this.stream = stream;
  }

  /** Prints text with its control characters escaped. To keep them, {@link #write} its bytes. */
  public void print(String text) {
    write(Printable.lines(text).getBytes(StandardCharsets.UTF_8));
  }

  public void println(String line) {
    print(line);
    write('\n');
  }

  @Override
  public void write(byte[] bytes) {
    write(bytes, 0, bytes.length);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) {
    try {
      stream.write(bytes, offset, length);
    } catch (IOException e) {
      throw closed(e);
    }
  }

  @Override
  public void write(int b) {
    try {
      stream.write(b);
    } catch (IOException e) {
      throw closed(e);
    }
  }

  /** Does nothing once the stream is broken, because the failed write has already thrown. */
  @Override
  public void flush() {
    if (broken) {
      return;
    }
    try {
      stream.flush();
    } catch (IOException e) {
      throw closed(e);
    }
  }

  private Closed closed(IOException e) {
    broken = true;
    return new Closed(e);
  }
}
