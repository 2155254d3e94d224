package io.cairn.compare.servers;

import io.cairn.compare.process.Children;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Starts the servers of one store, and names its client. */
public interface Store {

  String name();

  Installation installation();

  /** The versions of server and client, in a few words. */
  String version() throws IOException;

  /**
   * Starts the servers on loopback. They may not be ready yet.
   *
   * @param directory an empty directory for these servers
   */
  List<Server> start(Children children, Path directory, int nodes) throws IOException;

  /** Changes settings that need running servers. Called once they answer. */
  default void prepare(List<Server> servers) throws IOException, InterruptedException {}

  /** The main class of the client's process, in {@link #module()}. */
  String clientClass();

  /** The module of this build that contains the client. */
  default String module() {
    return name();
  }
}
