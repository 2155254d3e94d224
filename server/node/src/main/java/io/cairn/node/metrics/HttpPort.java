package io.cairn.node.metrics;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.util.concurrent.Uninterruptibles;
import io.cairn.files.ConnectionTable;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A small HTTP server for requests without a body. Each connection has one request, and a thread
 * while it lasts. The JDK's server is not used, because it cannot close an idle connection in
 * favour of a new one, as the {@link ConnectionTable} does.
 */
public final class HttpPort implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(HttpPort.class);
  private static final int MOST_CONNECTIONS = 32;
  private static final int BACKLOG = 1_024;
  private static final int SLICE_BYTES = 64 << 10;
  private static final int CHECK_MILLIS = 1_000;

  /** The time that a caller has to send its request, and to take each slice of the answer. */
  private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** Answers a request. Several threads may call it at once. */
  public interface Handler {
    void handle(Exchange exchange) throws IOException, InterruptedException;
  }

  private final ServerSocket listener = new ServerSocket();
  private final ConnectionTable table = new ConnectionTable(() -> MOST_CONNECTIONS);
  private final Set<Caller> callers = ConcurrentHashMap.newKeySet();

  /** Also counts closed connections, which keep their descriptor until their thread notices. */
  private final Semaphore descriptors = new Semaphore(MOST_CONNECTIONS + 1);

  private final ExecutorService workers;
  private final Thread acceptor;
  private final Handler handler;

  /** Binds the address. Requests are answered after {@link #start}. */
  public HttpPort(InetSocketAddress address, ThreadFactory threads, Handler handler)
      throws IOException {
    this.handler = handler;
    workers = Executors.newCachedThreadPool(threads);
    acceptor = threads.newThread(this::acceptAll);
    try {
      listener.bind(address, BACKLOG);
    } catch (IOException | RuntimeException failed) {
      listener.close();
      throw failed;
    }
  }

  public void start() {
    acceptor.start();
  }

  public int port() {
    return listener.getLocalPort();
  }

  private void acceptAll() {
    while (!listener.isClosed()) {
      callers.forEach(Caller::closeIfOverdue);
      if (Uninterruptibles.tryAcquireUninterruptibly(
              descriptors, CHECK_MILLIS, TimeUnit.MILLISECONDS)
          && !accept()) {
        descriptors.release();
      }
    }
  }

  /** Returns true if a worker has taken over a new connection. */
  private boolean accept() {
    Caller caller;
    try {
      listener.setSoTimeout(callers.isEmpty() ? 0 : CHECK_MILLIS);
      caller = new Caller(listener.accept());
    } catch (SocketTimeoutException none) {
      return false;
    } catch (IOException failed) { // closed, or out of descriptors
      pause();
      return false;
    }
    // In a burst, callers wait for their turn. One whose request is still unread is not idle.
    while (isCatchingUp() || !table.admit(caller, System.nanoTime())) {
      if (listener.isClosed()) {
        caller.close();
        return false;
      }
      pause();
      callers.forEach(Caller::closeIfOverdue);
    }
    caller.waitNanos = System.nanoTime() | 1;
    callers.add(caller);
    workers.execute(caller::serve);
    return true;
  }

  private boolean isCatchingUp() {
    return table.size() >= MOST_CONNECTIONS && callers.stream().anyMatch(Caller::hasUnreadRequest);
  }

  private static void pause() {
    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(2));
  }

  @Override
  public void close() {
    try {
      listener.close();
    } catch (IOException failed) {
      LOG.debug("The HTTP port was not closed cleanly: {}", failed.toString());
    }
    Uninterruptibles.joinUninterruptibly(acceptor); // the port is free only then
    callers.forEach(Caller::close);
    workers.shutdown();
  }

  /** A request, and the way to answer it. */
  public static final class Exchange {
    private final Caller caller;
    private final RequestHead head;
    private final Map<String, String> headers = new LinkedHashMap<>();

    private Exchange(Caller caller, RequestHead head) {
      this.caller = caller;
      this.head = head;
    }

    public String method() {
      return head.method();
    }

    /** Returns the request's target, which has a path. */
    public URI uri() {
      return head.uri();
    }

    public @Nullable String hostOrNull() {
      return head.host();
    }

    public void setHeader(String name, String value) {
      headers.put(name, value);
    }

    /** Sends the answer, and returns when the network has taken it. */
    public void answer(int code, String type, String text) throws IOException {
      headers.put("Content-Type", type);
      caller.answer(code, headers, text.getBytes(UTF_8), !method().equals("HEAD"));
    }
  }

  private final class Caller implements ConnectionTable.Connection {
    private final Socket socket;
    private volatile boolean hasAsked;

    /** When the present wait for the caller began; 0 while the handler works. */
    private volatile long waitNanos;

    Caller(Socket socket) {
      this.socket = socket;
    }

    void serve() {
      try {
        socket.setTcpNoDelay(true);
        InputStream in = new BufferedInputStream(socket.getInputStream());
        RequestHead head = RequestHead.readOrNull(in);
        hasAsked = true;
        waitNanos = 0;
        if (head == null) {
          answer(400, Map.of(), new byte[0], false);
        } else {
          handler.handle(new Exchange(this, head));
        }
        in.skipNBytes(in.available()); // unread bytes would reset the connection
      } catch (IOException | InterruptedException gone) {
        LOG.debug("An HTTP request has ended early: {}", gone.toString());
      } catch (RuntimeException failed) {
        LOG.debug("An HTTP request could not be answered", failed);
      } finally {
        table.onClosed(this);
        close();
        callers.remove(this);
        descriptors.release();
      }
    }

    void answer(int code, Map<String, String> headers, byte[] body, boolean sendsBody)
        throws IOException {
      StringBuilder head = new StringBuilder("HTTP/1.1 " + code + " " + reason(code) + "\r\n");
      headers.forEach((name, value) -> head.append(name + ": " + value + "\r\n"));
      head.append("Content-Length: " + body.length + "\r\nConnection: close\r\n\r\n");
      write(head.toString().getBytes(ISO_8859_1));
      if (sendsBody) {
        write(body);
      }
    }

    private void write(byte[] bytes) throws IOException {
      for (int at = 0; at < bytes.length; at += SLICE_BYTES) {
        waitNanos = System.nanoTime() | 1;
        socket.getOutputStream().write(bytes, at, Math.min(SLICE_BYTES, bytes.length - at));
      }
    }

    boolean hasUnreadRequest() {
      try {
        return !hasAsked && socket.getInputStream().available() > 0;
      } catch (IOException closed) {
        return false;
      }
    }

    void closeIfOverdue() {
      long since = waitNanos;
      if (since != 0 && System.nanoTime() - since > PATIENCE_NANOS) {
        close();
      }
    }

    @Override
    public int lastCall() {
      return hasAsked ? 1 : 0;
    }

    @Override
    public boolean hasOpenCall() {
      return hasAsked;
    }

    @Override
    public void close() {
      try {
        socket.close();
      } catch (IOException failed) {
        LOG.debug("An HTTP connection was not closed cleanly: {}", failed.toString());
      }
    }
  }

  private static String reason(int code) {
    return switch (code) {
      case 200 -> "OK";
      case 400 -> "Bad Request";
      case 403 -> "Forbidden";
      case 404 -> "Not Found";
      case 405 -> "Method Not Allowed";
      case 502 -> "Bad Gateway";
      case 503 -> "Service Unavailable";
      default -> "";
    };
  }
}
