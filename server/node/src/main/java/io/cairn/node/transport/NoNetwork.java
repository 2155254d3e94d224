package io.cairn.node.transport;

import io.cairn.node.access.Security;
import io.cairn.node.flow.LimitCounts;
import io.cairn.node.request.Lanes;
import io.cairn.node.thread.FailStop;
import io.grpc.BindableService;
import java.util.List;

/** The transport of an embedded node that opens no port: only its own process can call it. */
public final class NoNetwork implements Transport {
  private final Lanes lanes;

  public NoNetwork(FailStop failStop) {
    lanes = new Lanes(List.of(), failStop);
  }

  @Override
  public Lanes lanes() {
    return lanes;
  }

  @Override
  public void start(List<BindableService> services, Security security, LimitCounts counts) {}

  @Override
  public int port() {
    return 0;
  }

  @Override
  public void stopCalls(long timeoutMillis) {}

  @Override
  public void close() {
    lanes.close();
  }
}
