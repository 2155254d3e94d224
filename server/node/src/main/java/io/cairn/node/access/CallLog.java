package io.cairn.node.access;

import com.google.common.cache.CacheBuilder;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.cairn.api.Printable;
import io.cairn.api.TxnKeys;
import io.cairn.v1.BackupsRequest;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.ClearRequest;
import io.cairn.v1.PipelineAnswer;
import io.cairn.v1.PipelineOperation;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.TxnResponse;
import io.cairn.v1.TxnWrite;
import io.grpc.Status;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.ToIntFunction;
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
  private final ToIntFunction<byte[]> shardOf;
  private final Runnable onRefusal;
  private final Throttle slow = new Throttle();
  private final Map<String, Throttle> anonymousHosts =
      CacheBuilder.newBuilder().maximumSize(1_000).<String, Throttle>build().asMap();
  private final Map<String, Throttle> refusals = new ConcurrentHashMap<>();

  /**
   * @param slowMillis 0 to log no slow calls
   */
  CallLog(boolean audits, long slowMillis, ToIntFunction<byte[]> shardOf, Runnable onRefusal) {
    this.audits = audits;
    this.slowNanos = slowMillis == 0 ? Long.MAX_VALUE : TimeUnit.MILLISECONDS.toNanos(slowMillis);
    this.shardOf = shardOf;
    this.onRefusal = onRefusal;
  }

  void reloaded(Users users) {
    AUDIT.info("The node uses a new access file, SHA-256 {}", users.digest());
  }

  /** Shows an operator which hosts still lack a token. */
  void anonymous(Origin origin) {
    String host = origin.address().replaceAll(":\\d+$", "");
    String more =
        anonymousHosts
            .computeIfAbsent(host, unused -> new Throttle())
            .passOrNull(System.nanoTime());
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
      Object answer = response instanceof PipelineAnswer piped ? piped.getTxn() : response;
      boolean isNotMet = answer instanceof TxnResponse txn && txn.getNotMet();
      AUDIT.info("{} asked to {}: {}", origin, deed, isNotMet ? "NOT_MET" : code);
    }
    String more = isSlow(nanos) ? slow.passOrNull(System.nanoTime()) : null;
    if (more != null) {
      SLOW.info(
          "Slow call: {}{} by {} took {} ms: {}{}",
          unwrapped(request).getClass().getSimpleName().replace("Request", ""),
          place(unwrapped(request)),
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
              + TextFormat.printer().printToString(change).replaceAll("\n *", " ").strip();
    } else if (bare instanceof BackupsRequest note) {
      deed =
          switch (note.getChangeCase()) {
            case DISMISS_CUT -> "forget the last backup";
            case BEGIN_RESTORE -> "restore " + KeyRights.describe(note.getBeginRestore().getKeys());
            case END_RESTORE -> "end the restore of " + KeyRights.describe(note.getEndRestore());
            case STORED_CUT, CHANGE_NOT_SET -> null;
          };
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

  /** Names the shard of a request's key, or the one that decides a transaction. */
  private String place(Object request) {
    ByteString key = null;
    if (request instanceof TxnRequest txn) {
      key = TxnKeys.deciding(txn);
    } else if (request instanceof Message message) {
      FieldDescriptor field = message.getDescriptorForType().findFieldByName("key");
      key = field == null ? null : (ByteString) message.getField(field);
    }
    return key == null ? "" : " on shard " + shardOf.applyAsInt(key.toByteArray());
  }
}
