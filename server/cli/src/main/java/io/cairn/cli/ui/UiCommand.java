package io.cairn.cli.ui;

import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ClientCommand;
import io.cairn.cli.shell.ExitCode;
import io.cairn.client.CairnClient;
import java.util.concurrent.CountDownLatch;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code cairn ui}. */
@Command(
    name = "ui",
    description = {
      "Serve a web UI with a cluster's problems, nodes, shards, load, keys and callers.",
      "Prints a URL, and serves it on this machine only, until Ctrl-C. The UI is"
          + " read-only. Anyone who can open the URL can read everything that you can."
    },
    footer = {
      "  cairn ui",
      "  cairn ui --endpoints a:7400,b:7400 --tls-ca ca.crt",
      "  cairn ui --port 7490            for a tunnel: ssh -L 7490:127.0.0.1:7490 HOST"
    })
public final class UiCommand extends ClientCommand {

  @Option(
      names = "--port",
      order = 1,
      paramLabel = "PORT",
      description = "Port of the web UI on 127.0.0.1. Default: any free port.")
  int port;

  @Override
  protected void checkArguments() {
    if (port < 0 || port > 65_535) {
      throw CliException.usage("--port must be from 0 to 65535, not " + port + ".");
    }
  }

  @Override
  protected int run(CairnClient client) throws InterruptedException {
    client.describe(); // a wrong address or certificate is reported in the terminal
    try (PageServer server = PageServer.start(port, client, this::connectOnce, this::channelTo)) {
      println(server.address());
      shell().out().flush();
      say("Open this address in a browser. Ctrl-C ends the page.");
      new CountDownLatch(1).await();
    }
    return ExitCode.OK;
  }
}
