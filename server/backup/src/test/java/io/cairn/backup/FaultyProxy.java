package io.cairn.backup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.net.InetAddresses;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Passes HTTP requests on to a port of loopback, one per connection, and spoils chosen ones. */
final class FaultyProxy implements AutoCloseable {

  enum Fault {
    SLOW_DOWN,
    /** The connection ends before the server has seen the request. */
    LOST_REQUEST,
    /** The server has done the request, but the connection ends without an answer. */
    LOST_ANSWER,
    /** The connection ends a few bytes before the end of the answer. */
    BROKEN_ANSWER,
    /** The connection ends after the headers of the answer. */
    LOST_BODY
  }

  private static final InetAddress LOOPBACK = InetAddresses.forString("127.0.0.1");
  private static final Pattern LENGTH = Pattern.compile("(?i)content-length: (\\d+)");
  private static final String SLOW_DOWN = "<Error><Code>SlowDown</Code></Error>";

  private final ServerSocket listener = new ServerSocket(0, 50, LOOPBACK);
  private final int serverPort;
  private final Map<String, Queue<Fault>> faults = new ConcurrentHashMap<>();
  private final List<String> requests = new CopyOnWriteArrayList<>();

  FaultyProxy(int serverPort) throws IOException {
    this.serverPort = serverPort;
    new Thread(this::serve, "faulty proxy").start();
  }

  int port() {
    return listener.getLocalPort();
  }

  /** Spoils the next requests whose first line has this pattern, with one fault each. */
  void spoil(String pattern, Fault... inTurn) {
    faults.put(pattern, new ConcurrentLinkedQueue<>(List.of(inTurn)));
  }

  boolean hasFaultsLeft() {
    return faults.values().stream().anyMatch(left -> !left.isEmpty());
  }

  /** Returns the first line of each request. */
  List<String> requests() {
    return requests;
  }

  private void serve() {
    while (!listener.isClosed()) {
      try (Socket client = listener.accept()) {
        pass(new BufferedInputStream(client.getInputStream()), client.getOutputStream());
      } catch (IOException closed) {
        // The client repeats its request, or the test has ended.
      }
    }
  }

  private void pass(InputStream in, OutputStream out) throws IOException {
    String head = head(in);
    if (head.contains("100-continue")) {
      out.write("HTTP/1.1 100 Continue\r\n\r\n".getBytes(ISO_8859_1));
    }
    Matcher length = LENGTH.matcher(head);
    byte[] body = in.readNBytes(length.find() ? Integer.parseInt(length.group(1)) : 0);
    String line = head.substring(0, head.indexOf('\r'));
    requests.add(line);
    Fault fault = null;
    for (Map.Entry<String, Queue<Fault>> rule : faults.entrySet()) {
      if (fault == null && Pattern.compile(rule.getKey()).matcher(line).find()) {
        fault = rule.getValue().poll();
      }
    }
    if (fault == Fault.SLOW_DOWN) {
      String status = "HTTP/1.1 503 Slow Down\r\nConnection: close\r\nContent-Length: ";
      out.write((status + SLOW_DOWN.length() + "\r\n\r\n" + SLOW_DOWN).getBytes(ISO_8859_1));
    } else if (fault != Fault.LOST_REQUEST) {
      byte[] answer = ask(head, body);
      if (fault == Fault.LOST_BODY) {
        out.write(head(new ByteArrayInputStream(answer)).getBytes(ISO_8859_1));
      } else if (fault != Fault.LOST_ANSWER) {
        out.write(answer, 0, answer.length - (fault == Fault.BROKEN_ANSWER ? 30 : 0));
      }
    }
  }

  private byte[] ask(String head, byte[] body) throws IOException {
    try (Socket server = new Socket(LOOPBACK, serverPort)) {
      String once =
          head.replaceAll("(?im)^(expect|connection):.*\r\n", "")
              .replaceFirst("\r\n", "\r\nConnection: close\r\n");
      server.getOutputStream().write(once.getBytes(ISO_8859_1));
      server.getOutputStream().write(body);
      return server.getInputStream().readAllBytes();
    }
  }

  private static String head(InputStream in) throws IOException {
    StringBuilder head = new StringBuilder();
    while (head.indexOf("\r\n\r\n", Math.max(0, head.length() - 4)) < 0) {
      int next = in.read();
      if (next < 0) {
        throw new EOFException();
      }
      head.append((char) next);
    }
    return head.toString();
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
