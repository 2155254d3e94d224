package io.cairn.node.peer;

import com.google.common.io.Closer;
import io.cairn.node.config.Address;
import io.cairn.node.thread.FailStop;
import io.cairn.node.thread.NodeThread;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the other nodes' client ports that accept no connection. It only completes TCP's handshake,
 * which the kernel answers however busy the node is. Thread-safe.
 */
public final class ClientPorts implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ClientPorts.class);
  private static final long STOP_MILLIS = 50;

  private final NodeThread thread; // of its own, because looking up a name may block
  private final AtomicBoolean isChecking = new AtomicBoolean();
  private volatile Set<String> closed = Set.of();

  ClientPorts(FailStop failStop) {
    thread = new NodeThread("cairn-client-ports", failStop);
  }

  /** True if the last check could not connect to this "host:port". */
  public boolean isClosed(String address) {
    return closed.contains(address);
  }

  /** Begins to check all addresses at once. Returns false if the last check has not ended. */
  public boolean maybeCheck(List<String> addresses, long timeoutMillis) {
    if (!isChecking.compareAndSet(false, true)) {
      return false;
    }
    thread.execute(() -> {
      try {
        closed = check(addresses, timeoutMillis);
      } catch (IOException own) {
        closed = Set.of();
        LOG.debug("The client ports of the other nodes were not checked: {}", own.toString());
      }
      isChecking.set(false);
    });
    return true;
  }

  private Set<String> check(List<String> addresses, long timeoutMillis) throws IOException {
    Set<String> silent = new HashSet<>();
    try (Closer sockets = Closer.create();
        Selector selector = Selector.open()) {
      for (String address : addresses) {
        for (InetSocketAddress target : resolve(address)) {
          silent.add(address);
          SocketChannel socket = sockets.register(SocketChannel.open());
          socket.configureBlocking(false).register(selector, SelectionKey.OP_CONNECT, address);
          if (connects(socket, target)) {
            silent.remove(address);
            break;
          }
        }
      }
      // Counted in steps, so that a pause of this process is not the others' fault.
      for (long waited = 0; waited < timeoutMillis && !silent.isEmpty() && !thread.isShutdown(); ) {
        int ended =
            selector.select(
                key -> {
                  key.cancel();
                  if (connects((SocketChannel) key.channel(), null)) {
                    silent.remove((String) key.attachment());
                  }
                },
                STOP_MILLIS);
        waited += ended == 0 ? STOP_MILLIS : 0;
      }
    }
    return silent;
  }

  /** Returns nothing for a name that this node does not know, which clients may know. */
  private static List<InetSocketAddress> resolve(String text) {
    try {
      Address address = Address.parse(text);
      return Arrays.stream(InetAddress.getAllByName(address.host()))
          .map(host -> new InetSocketAddress(host, address.port()))
          .toList();
    } catch (UnknownHostException | IllegalArgumentException unknown) {
      return List.of();
    }
  }

  /** Begins to connect to the target, or finishes that if it is null. */
  private static boolean connects(SocketChannel socket, @Nullable InetSocketAddress target) {
    try {
      return target == null ? socket.finishConnect() : socket.connect(target);
    } catch (IOException | IllegalArgumentException | IllegalStateException refused) {
      return false;
    }
  }

  @Override
  public void close() {
    NodeThread.end(thread, 1);
  }
}
