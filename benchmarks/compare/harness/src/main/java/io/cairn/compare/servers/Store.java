package io.cairn.compare.servers;

import io.cairn.compare.process.Hosts;
import io.cairn.compare.process.Limits;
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
   * @param directory for these servers alone; empty, or as an earlier start has left it
   */
  List<Server> start(Hosts hosts, Path directory, int nodes) throws IOException;

  /** Returns the limits within which the store can run, given those of the comparison. */
  default Limits limits(Limits asked) {
    return asked;
  }

  /** Changes settings that need running servers. Called once they answer. */
  default void prepare(List<Server> servers) throws IOException, InterruptedException {}

  /** The main class of the client's process, in {@link #module()}. */
  String clientClass();

  /** The module of this build that contains the client. */
  default String module() {
    return name();
  }
}
