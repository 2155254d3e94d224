package io.cairn.cli.data;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.Units;
import io.cairn.client.CairnClient;
import io.cairn.files.DurableFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/** The file in which a watch saves its cursor, in base64. A cursor can contain keys. */
record CursorFile(Path path) {

  /** Returns null if the file does not exist. */
  byte @Nullable [] readOrNull(CairnClient client) throws IOException {
    if (!Files.exists(path)) {
      return null;
    }
    int maxBytes = client.describe().getLimits().getMaxMessageBytes();
    try (InputStream in = Files.newInputStream(path)) {
      byte[] text = in.readNBytes(maxBytes + 1);
      if (text.length > maxBytes) {
        throw CliException.failed(
            "%s is not a cursor file: it is larger than limits.max-message (%s)."
                .formatted(path, Units.bytes(maxBytes)));
      }
      return Base64.getDecoder().decode(new String(text, ISO_8859_1).strip());
    } catch (IllegalArgumentException damaged) {
      throw CliException.failed(path + " is not a cursor file.", damaged);
    }
  }

  /** Replaces the file. After a crash or a power cut, it holds a complete cursor. */
  void write(byte[] cursor) throws IOException {
    Path next = path.resolveSibling(path.getFileName() + ".next");
    try (FileChannel channel = PrivateFiles.createSuccessor(next, path)) {
      String line = Base64.getEncoder().encodeToString(cursor) + "\n";
      Channels.newOutputStream(channel).write(line.getBytes(ISO_8859_1));
      channel.force(false);
    }
    DurableFiles.moveWithoutFsync(next, path);
  }
}
