package io.cairn.compare.servers;

import io.cairn.compare.process.Hosts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * A gRPC server without a store, which returns what it receives. Uses the libraries of Cairn's
 * client.
 */
public record EchoStore(Installation installation) implements Store {

  @Override
  public String name() {
    return "echo";
  }

  @Override
  public String version() throws IOException {
    return "gRPC " + installation.libraryVersion(module(), "grpc-netty-shaded");
  }

  @Override
  public List<Server> start(Hosts hosts, Path directory, int nodes) throws IOException {
    int port = Ports.of(directory, 1).get(0);
    List<String> command =
        installation.java(
            module(), "io.cairn.compare.cairn.EchoServer", List.of(Integer.toString(port)));
    return List.of(
        new Server(hosts.start("echo", command, directory.resolve("echo")), Ports.endpoint(port)));
  }

  @Override
  public String clientClass() {
    return "io.cairn.compare.cairn.EchoTarget";
  }

  @Override
  public String module() {
    return "cairn";
  }
}
