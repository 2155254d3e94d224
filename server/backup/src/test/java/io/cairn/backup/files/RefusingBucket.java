package io.cairn.backup.files;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.net.InetAddresses;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.ServerSocket;
import java.net.Socket;
import javax.net.ServerSocketFactory;
import javax.net.ssl.SSLServerSocket;

/**
 * An empty bucket that refuses each put by its headers, and never reads the content. The JDK's HTTP
 * server cannot do that, because it answers {@code Expect: 100-continue} by itself.
 */
public final class RefusingBucket implements AutoCloseable {

  public enum Manner {
    /** Instead of {@code 100 Continue}. */
    AT_ONCE,
    IN_CHUNKS,
    /** Closes the connection while the content arrives. */
    AFTER_CONTINUE,
    /** Only the status tells the reason. */
    WITHOUT_TEXT
  }

  private final ServerSocket listener;
  private final String refusal;

  public RefusingBucket(ServerSocketFactory sockets, Manner manner, int status, String code)
      throws IOException {
    String head = "HTTP/1.1 " + status + " Refused\r\nConnection: close\r\n";
    String text = "<Error><Code>" + code + "</Code></Error>";
    String whole = head + "Content-Length: " + text.length() + "\r\n\r\n" + text;
    refusal =
        switch (manner) {
          case AT_ONCE -> whole;
          case IN_CHUNKS ->
              head
                  + "Transfer-Encoding: chunked\r\n\r\n"
                  + chunk(text.substring(0, 20))
                  + chunk(text.substring(20))
                  + chunk("");
          case AFTER_CONTINUE -> "HTTP/1.1 100 Continue\r\n\r\n" + whole;
          case WITHOUT_TEXT -> head + "Content-Length: 0\r\n\r\n";
        };
    listener = sockets.createServerSocket(0, 50, InetAddresses.forString("127.0.0.1"));
    new Thread(this::serve, "refusing bucket").start();
  }

  private static String chunk(String text) {
    return Integer.toHexString(text.length()) + "\r\n" + text + "\r\n";
  }

  public String address() {
    String scheme = listener instanceof SSLServerSocket ? "https" : "http";
    return "s3://backups?endpoint=" + scheme + "://127.0.0.1:" + listener.getLocalPort();
  }

  private void serve() {
    while (!listener.isClosed()) {
      try (Socket client = listener.accept()) {
        client.setTcpNoDelay(true);
        BufferedReader in =
            new BufferedReader(new InputStreamReader(client.getInputStream(), ISO_8859_1));
        boolean isPut =
            in.lines().takeWhile(line -> !line.isEmpty()).toList().toString().startsWith("[PUT");
        String list = "HTTP/1.1 200 OK\r\n\r\n<ListBucketResult></ListBucketResult>";
        OutputStream out = client.getOutputStream();
        out.write((isPut ? refusal : list).getBytes(ISO_8859_1));
      } catch (IOException | UncheckedIOException closed) {
        // The client has left, or the test has ended.
      }
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
