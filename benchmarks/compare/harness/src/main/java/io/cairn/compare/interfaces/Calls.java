package io.cairn.compare.interfaces;

import io.cairn.compare.client.Dataset;
import io.cairn.compare.client.Measured;
import io.cairn.compare.process.ClientProcess;
import io.cairn.timing.ProcessorTime;
import io.cairn.timing.Turn;
import java.io.IOException;
import java.util.List;

/**
 * A driver that repeats the call of one feature.
 *
 * @param feature one of those that {@link io.cairn.compare.client.Target#open} lists
 */
record Calls(Driver driver, Cluster cluster, String feature, int inFlight, Dataset data)
    implements Contender {

  Calls at(Cluster other) {
    return new Calls(driver, other, feature, inFlight, data);
  }

  Calls through(Driver other) {
    return new Calls(other, cluster, feature, inFlight, data);
  }

  Calls of(String otherFeature) {
    return new Calls(driver, cluster, otherFeature, inFlight, data);
  }

  @Override
  public String label() {
    return "%s, %s, %s:%d".formatted(cluster.product().label, driver.label, feature, inFlight);
  }

  @Override
  public Turn takeTurn(Stage stage, long millis) throws IOException, InterruptedException {
    stage.fill(cluster, data);
    ClientProcess client = stage.client(driver, cluster);
    client.ask("open %s %d %s".formatted(feature, inFlight, data.toWord()));
    ProcessorTime ofNodes = new ProcessorTime(stage.processes(cluster));
    ProcessorTime ofClient = new ProcessorTime(List.of(client.child().handle()));
    Measured result = Measured.parse(client.ask("time " + millis, millis));
    ProcessorTime.Used clientUsed = ofClient.usedSince();
    ProcessorTime.Used nodesUsed = ofNodes.usedSince();
    client.ask("close");
    if (result.failed() > 0 || result.operations() == 0) {
      throw client.child().failure("had " + result.failed() + " failed calls");
    }
    return new Turn(
        result.operations() * (feature.equals("put-all") ? data.size() : 1),
        0,
        Math.round(result.seconds() * 1e9),
        result.p50Micros(),
        nodesUsed,
        clientUsed);
  }
}
