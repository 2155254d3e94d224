package io.cairn.node.access;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.cairn.api.Printable;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.ClearRequest;
import io.cairn.v1.PipelineOperation;
import io.cairn.v1.ResponseHeader;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.TxnResponse;
import io.cairn.v1.TxnWrite;
import io.grpc.Status;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The audit log and the log of slow calls. Neither gets a value or a token. Any thread. */
final class CallLog {
  private static final Logger AUDIT = LoggerFactory.getLogger("io.cairn.audit");
  private static final Logger SLOW = LoggerFactory.getLogger("io.cairn.slow");
  private static final int MAX_CHARS = 1_000;

  private final boolean audits;
  private final long slowNanos;
  private final Runnable onRefusal;
  private final Throttle slow = new Throttle();
  private final Throttle anonymous = new Throttle();
  private final Map<String, Throttle> refusals = new ConcurrentHashMap<>();

  /**
   * @param slowMillis 0 to log no slow calls
   */
  CallLog(boolean audits, long slowMillis, Runnable onRefusal) {
    this.audits = audits;
    this.slowNanos = slowMillis == 0 ? Long.MAX_VALUE : TimeUnit.MILLISECONDS.toNanos(slowMillis);
    this.onRefusal = onRefusal;
  }

  void reloaded(Users users) {
    AUDIT.info("The node uses a new access file, SHA-256 {}", users.digest());
  }

  /** Shows an operator who still lacks a token. */
  void anonymous(Origin origin) {
    String more = anonymous.passOrNull(System.nanoTime());
    if (more != null) {
      AUDIT.info("anonymous at {} is admitted{}", origin.address(), more);
    }
  }

  void refused(Origin origin, User user, String denied) {
    onRefusal.run();
    String more =
        refusals.computeIfAbsent(user.name(), name -> new Throttle()).passOrNull(System.nanoTime());
    if (more != null) {
      AUDIT.info("{} at {} may not {}{}", user.name(), origin.address(), denied, more);
    }
  }

  /** Logs a grave request before it has any effect, because its caller may not wait for the end. */
  void began(Origin origin, Object request) {
    String deed = deedOrNull(request);
    if (deed != null) {
      AUDIT.info("{} asks to {}", origin, deed);
    }
  }

  boolean isSlow(long nanos) {
    return nanos >= slowNanos;
  }

  void ended(
      Origin origin, Object request, @Nullable Object response, Status.Code code, long nanos) {
    String deed = deedOrNull(request);
    if (deed != null) {
      TxnResponse txn = partOrNull(response, TxnResponse.class);
      AUDIT.info(
          "{} asked to {}: {}", origin, deed, txn != null && txn.getNotMet() ? "NOT_MET" : code);
    }
    String more = isSlow(nanos) ? slow.passOrNull(System.nanoTime()) : null;
    if (more != null) {
      ResponseHeader header = partOrNull(response, ResponseHeader.class);
      SLOW.info(
          "Slow call: {}{} by {} took {} ms: {}{}",
          unwrapped(request).getClass().getSimpleName().replace("Request", ""),
          header == null || header.getEpoch() == 0 ? "" : " on shard " + header.getShard(),
          origin,
          TimeUnit.NANOSECONDS.toMillis(nanos),
          code,
          more);
    }
  }

  /** Describes a request that changes the cluster or deletes a range; null for any other. */
  private @Nullable String deedOrNull(Object request) {
    if (!audits) {
      return null;
    }
    Object bare = unwrapped(request);
    String deed = null;
    if (bare instanceof ChangeRequest change) {
      deed =
          "change the cluster, "
              + TextFormat.printer().emittingSingleLine(true).printToString(change).strip();
    } else if (bare instanceof ClearRequest clear) {
      deed = "clear " + KeyRights.describe(clear.getRange());
    } else if (bare instanceof TxnRequest txn
        && txn.getWritesCount() > 0
        && txn.getWrites(0).hasClear()) { // a valid transaction lists its ranges first
      deed =
          txn.getWritesList().stream()
              .filter(TxnWrite::hasClear)
              .map(write -> KeyRights.describe(write.getClear()))
              .collect(Collectors.joining(" and ", "clear in a transaction ", ""));
    }
    return deed == null
        ? null
        : Printable.line(deed.length() > MAX_CHARS ? deed.substring(0, MAX_CHARS) + "..." : deed);
  }

  private static Object unwrapped(Object request) {
    if (!(request instanceof PipelineOperation operation)) {
      return request;
    }
    return switch (operation.getRequestCase()) {
      case GET -> operation.getGet();
      case MULTI_GET -> operation.getMultiGet();
      case EXISTS -> operation.getExists();
      case PUT -> operation.getPut();
      case DELETE -> operation.getDelete();
      case CLEAR -> operation.getClear();
      case INCREMENT -> operation.getIncrement();
      case TXN -> operation.getTxn();
      case REQUEST_NOT_SET -> operation;
    };
  }

  /** Finds a message of this type in an answer, at any depth. */
  private static <T> @Nullable T partOrNull(@Nullable Object answer, Class<T> type) {
    if (type.isInstance(answer)) {
      return type.cast(answer);
    }
    if (answer instanceof Message message) {
      for (Object field : message.getAllFields().values()) {
        T found = partOrNull(field, type);
        if (found != null) {
          return found;
        }
      }
    }
    return null;
  }
}
