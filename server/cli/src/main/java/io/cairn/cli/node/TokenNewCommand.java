package io.cairn.cli.node;

import io.cairn.api.Tokens;
import io.cairn.cli.shell.BaseCommand;
import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ExitCode;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.AclEntry;
import java.nio.file.attribute.AclEntryPermission;
import java.nio.file.attribute.AclEntryType;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code cairn token new}: makes a token. It asks no node. */
@Command(
    name = "new",
    description = "Create a token for a user, and print its hash for the access file.",
    footer = {
      "  cairn token new billing.token      write the token to a file, print its hash",
      "  cairn token new                    print the token, then its hash"
    })
final class TokenNewCommand extends BaseCommand {

  @Parameters(
      arity = "0..1",
      paramLabel = "FILE",
      description = "A new file for the token, which only you can read. Default: print the token.")
  @Nullable Path file;

  @Override
  public Integer call() {
    String token = Tokens.create();
    if (file == null) {
      println(token);
    } else {
      write(file, token);
    }
    println(Tokens.hash(token));
    return ExitCode.OK;
  }

  private static void write(Path file, String token) {
    try {
      createForOwner(file);
      Files.writeString(file, token + "\n");
    } catch (FileAlreadyExistsException e) {
      throw CliException.failed(file + " exists already: choose another name.", e);
    } catch (IOException e) {
      throw CliException.failed(
          file + " cannot be written: check its directory and your permissions.", e);
    }
  }

  private static void createForOwner(Path file) throws IOException {
    if (file.getFileSystem().supportedFileAttributeViews().contains("posix")) {
      Files.createFile(
          file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
      return;
    }
    Files.createFile(file);
    AclEntry owner =
        AclEntry.newBuilder()
            .setType(AclEntryType.ALLOW)
            .setPrincipal(Files.getOwner(file))
            .setPermissions(AclEntryPermission.values())
            .build();
    Files.setAttribute(file, "acl:acl", List.of(owner));
  }
}
