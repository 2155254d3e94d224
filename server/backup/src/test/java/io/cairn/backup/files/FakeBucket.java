package io.cairn.backup.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.net.InetAddresses;
import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.cairn.node.tls.TestCertificate;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import software.amazon.awssdk.utils.Md5Utils;

/**
 * One bucket in memory, served on loopback. Like a bucket with Object Lock, it demands a checksum
 * with each put.
 */
public final class FakeBucket implements AutoCloseable {

  /** The ways in which vendors treat the condition of a put. */
  public enum Conditions {
    HONOURED,
    IGNORED,
    NOT_IMPLEMENTED,
    BAD_REQUEST
  }

  /** The ways in which the lists of Amazon's directory buckets differ. */
  public enum Quirk {
    REFUSES_START_AFTER,
    DEMANDS_WHOLE_FOLDERS,
    UNSORTED
  }

  public static final Map<String, String> CREDENTIALS =
      Map.of("AWS_ACCESS_KEY_ID", "test", "AWS_SECRET_ACCESS_KEY", "secret");

  private record Answer(int status, byte[] body) {
    static Answer error(int status, String code) {
      return new Answer(status, ("<Error><Code>" + code + "</Code></Error>").getBytes(UTF_8));
    }
  }

  private final HttpServer server;
  private final Conditions conditions;
  private final AtomicInteger requests = new AtomicInteger();
  private final NavigableMap<String, byte[]> objects = new ConcurrentSkipListMap<>();
  private final Map<String, String> refusals = new ConcurrentSkipListMap<>();
  private volatile String lastSignature = "";
  private volatile Set<Quirk> quirks = Set.of();

  public FakeBucket(Conditions conditions) throws IOException {
    this(HttpServer.create(), conditions);
  }

  private FakeBucket(HttpServer server, Conditions conditions) throws IOException {
    this.server = server;
    this.conditions = conditions;
    server.bind(new InetSocketAddress(InetAddresses.forString("127.0.0.1"), 0), 0);
    server.createContext("/", this::serve);
    server.start();
  }

  static FakeBucket withTls(TestCertificate own) throws IOException, GeneralSecurityException {
    HttpsServer server = HttpsServer.create();
    server.setHttpsConfigurator(new HttpsConfigurator(tls(own)));
    return new FakeBucket(server, Conditions.HONOURED);
  }

  static SSLContext tls(TestCertificate own) throws IOException, GeneralSecurityException {
    Certificate[] chain = {
      CertificateFactory.getInstance("X.509")
          .generateCertificate(new ByteArrayInputStream(own.pem().getBytes(UTF_8)))
    };
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    store.setKeyEntry("own", own.keys().getPrivate(), new char[0], chain);
    KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
    keys.init(store, new char[0]);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), null, null);
    return context;
  }

  public String address() {
    String scheme = server instanceof HttpsServer ? "https" : "http";
    return "s3://backups?endpoint=" + scheme + "://127.0.0.1:" + server.getAddress().getPort();
  }

  /** Returns the objects themselves, which a test may change. */
  public Map<String, byte[]> objects() {
    return objects;
  }

  /** Answers each get and put of an object with this error code. */
  public void refuse(String key, String code) {
    refusals.put(key, code);
  }

  public void listWith(Set<Quirk> chosen) {
    quirks = chosen;
  }

  /** Returns the number of requests since the last call. */
  public int takeRequests() {
    return requests.getAndSet(0);
  }

  String lastSignature() {
    return lastSignature;
  }

  private void serve(HttpExchange call) throws IOException {
    try (call) {
      requests.incrementAndGet();
      lastSignature = String.valueOf(call.getRequestHeaders().getFirst("Authorization"));
      String key = call.getRequestURI().getPath().replaceFirst("^/(backups/?)?", "");
      Answer answer =
          switch (call.getRequestMethod()) {
            case "GET" -> key.isEmpty() ? list(call.getRequestURI().getQuery()) : get(key);
            case "PUT" -> put(key, call.getRequestHeaders(), call.getRequestBody().readAllBytes());
            case "DELETE" -> {
              objects.remove(key);
              yield new Answer(204, new byte[0]);
            }
            default -> Answer.error(405, "MethodNotAllowed");
          };
      call.getResponseHeaders().set("Connection", "close"); // or Nagle's rule delays each body
      call.sendResponseHeaders(answer.status, answer.body.length == 0 ? -1 : answer.body.length);
      if (answer.body.length > 0) {
        call.getResponseBody().write(answer.body);
      }
    }
  }

  /** Answers in pages of 1,000 entries, as S3 does. */
  private Answer list(String query) {
    String prefix = parameter(query, "prefix");
    String token = parameter(query, "continuation-token");
    String start = parameter(query, "start-after");
    if (quirks.contains(Quirk.REFUSES_START_AFTER) && !start.isEmpty()) {
      return Answer.error(501, "NotImplemented");
    }
    if (quirks.contains(Quirk.DEMANDS_WHOLE_FOLDERS) && !prefix.matches("|.*/")) {
      return Answer.error(400, "InvalidRequest");
    }
    NavigableMap<String, byte[]> listed = objects.tailMap(start, false);
    if (quirks.contains(Quirk.UNSORTED)) {
      listed = listed.descendingMap();
    }
    String after = token;
    boolean hasDelimiter = !parameter(query, "delimiter").isEmpty();
    Set<String> entries = new LinkedHashSet<>();
    for (Map.Entry<String, byte[]> object :
        (token.isEmpty() ? listed : listed.tailMap(token, false)).entrySet()) {
      String key = object.getKey();
      if (!key.startsWith(prefix)) {
        continue;
      }
      if (entries.size() == 1000) {
        entries.add("<IsTruncated>true</IsTruncated>");
        entries.add("<NextContinuationToken>" + after + "</NextContinuationToken>");
        break;
      }
      int end = hasDelimiter ? key.indexOf('/', prefix.length()) + 1 : 0;
      int size = object.getValue().length;
      entries.add(
          end > 0
              ? "<CommonPrefixes><Prefix>" + key.substring(0, end) + "</Prefix></CommonPrefixes>"
              : "<Contents><Key>" + key + "</Key><Size>" + size + "</Size></Contents>");
      after = key;
    }
    String list = "<ListBucketResult>" + String.join("", entries) + "</ListBucketResult>";
    return new Answer(200, list.getBytes(UTF_8));
  }

  private static String parameter(String query, String name) {
    Matcher value = Pattern.compile("(?:^|&)" + name + "=([^&]*)").matcher(query);
    return value.find() ? value.group(1) : "";
  }

  private Answer get(String key) {
    if (refusals.containsKey(key)) {
      return Answer.error(403, refusals.get(key));
    }
    byte[] content = objects.get(key);
    return content == null ? Answer.error(404, "NoSuchKey") : new Answer(200, content);
  }

  private Answer put(String key, Headers headers, byte[] content) {
    if (refusals.containsKey(key)) {
      return Answer.error(403, refusals.get(key));
    }
    if (!Md5Utils.md5AsBase64(content).equals(headers.getFirst("Content-MD5"))) {
      return Answer.error(400, "InvalidRequest");
    }
    Answer refusal =
        switch (headers.containsKey("If-None-Match") ? conditions : Conditions.IGNORED) {
          case HONOURED ->
              objects.containsKey(key) ? Answer.error(412, "PreconditionFailed") : null;
          case IGNORED -> null;
          case NOT_IMPLEMENTED -> Answer.error(501, "NotImplemented");
          case BAD_REQUEST -> Answer.error(400, "InvalidArgument");
        };
    if (refusal != null) {
      return refusal;
    }
    objects.put(key, content);
    return new Answer(200, new byte[0]);
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
