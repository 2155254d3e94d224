package io.cairn.node.access;

import com.google.common.base.Splitter;
import com.google.common.cache.CacheBuilder;
import com.google.common.collect.Lists;
import com.google.common.collect.Sets;
import com.google.protobuf.TextFormat;
import io.cairn.api.Printable;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.trace.KeyText;
import io.cairn.node.trace.LogThrottle;
import io.cairn.v1.BackupsRequest;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.ClearRequest;
import io.cairn.v1.KeyRange;
import io.cairn.v1.PipelineAnswer;
import io.cairn.v1.PipelineOperation;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.TxnResponse;
import io.cairn.v1.TxnWrite;
import io.cairn.v1.WatchRequest;
import io.grpc.Status;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The audit log. It records refused calls, anonymous callers, changes of the access file, and
 * requests with wide effects, such as changes of the cluster, clears, backups and restores. It
 * never records a value or a token. Thread-safe.
 */
final class CallLog {
  private static final Logger AUDIT = LoggerFactory.getLogger("io.cairn.audit");

  /** Collectors of logs cut long lines, so a long text continues on further lines. */
  private static final Splitter LINES = Splitter.fixedLength(1_000);

  /** Limits the lines of a request that has not succeeded, and so may exceed the node's limits. */
  private static final int MAX_UNCHECKED_LINES = 1_000;

  private static final int MAX_RUN_NAME_BYTES = 100;

  private final KeyText keys;
  private final Runnable onRefusal;
  private final Map<String, LogThrottle> anonymousHosts =
      CacheBuilder.newBuilder().maximumSize(1_000).<String, LogThrottle>build().asMap();
  private final Map<String, LogThrottle> refusals = new ConcurrentHashMap<>();
  private @Nullable Set<String> userNames; // of the access file in use; guarded by this

  CallLog(NodeConfig.Network network, Runnable onRefusal) {
    keys = new KeyText(network.shownKeyBytes());
    this.onRefusal = onRefusal;
  }

  /**
   * Logs that an access file has come into use, and which users it has added or removed. Removals
   * matter because a file that is truncated between two lines looks complete.
   */
  synchronized void uses(Users users) {
    Set<String> now = users.names();
    if (userNames == null) {
      AUDIT.info("The node starts with the access file of SHA-256 {}", users.digest());
    } else {
      AUDIT.info("The node uses a new access file, SHA-256 {}", users.digest());
      Sets.difference(now, userNames).forEach(name -> AUDIT.info("The user {} may now call", name));
      Sets.difference(userNames, now)
          .forEach(name -> AUDIT.info("The user {} may no longer call", name));
    }
    userNames = now;
    users.advice().forEach(advice -> AUDIT.warn("{}", advice));
  }

  /** Logs an admitted anonymous caller, so that an operator sees which hosts still lack a token. */
  void anonymous(CallOrigin origin) {
    String host = origin.address().replaceAll(":\\d+$", "");
    String more =
        anonymousHosts.computeIfAbsent(host, _ -> new LogThrottle()).passOrNull(System.nanoTime());
    if (more != null) {
      AUDIT.info("anonymous at {} is admitted{}", origin.address(), more);
    }
  }

  void refused(CallOrigin origin, User user, KeyPermissions.Denial denial) {
    onRefusal.run();
    String more =
        refusals
            .computeIfAbsent(user.name(), name -> new LogThrottle())
            .passOrNull(System.nanoTime());
    if (more != null) {
      AUDIT.info("{} at {} may not {}{}", user.name(), origin.address(), denial.text(keys), more);
    }
  }

  /**
   * Logs a dangerous request before it has any effect, because its caller may not wait for the end.
   */
  void began(CallOrigin origin, Object request) {
    List<String> actions = actions(request, MAX_UNCHECKED_LINES);
    for (int i = 0; i < actions.size(); i++) { // no iterator for the many calls that have none
      AUDIT.info("{} asks to {}", origin, actions.get(i));
    }
  }

  void ended(CallOrigin origin, Object request, @Nullable Object response, Status.Code code) {
    List<String> actions =
        actions(request, code == Status.Code.OK ? Integer.MAX_VALUE : MAX_UNCHECKED_LINES);
    if (!actions.isEmpty()) {
      Object answer = response instanceof PipelineAnswer piped ? piped.getTxn() : response;
      boolean isNotMet = answer instanceof TxnResponse txn && txn.getNotMet();
      for (String action : actions) {
        AUDIT.info("{} asked to {}: {}", origin, action, isNotMet ? "NOT_MET" : code);
      }
    }
  }

  /**
   * Returns the lines for a request that changes the cluster, deletes ranges or belongs to a
   * backup.
   */
  private List<String> actions(Object request, int maxLines) {
    Object bare = unwrapped(request);
    return switch (bare) {
      case ChangeRequest change -> {
        String text =
            change.getSplitShard().getAt().isEmpty()
                ? TextFormat.printer().printToString(change).replaceAll("\n *", " ").strip()
                : "split_shard { at: " + keys.of(change.getSplitShard().getAt()) + " }";
        yield numbered("change the cluster, ", LINES.splitToList(Printable.line(text)), maxLines);
      }
      case BackupsRequest note ->
          switch (note.getChangeCase()) {
            case STORED_CUT ->
                List.of(
                    "record cut "
                        + note.getStoredCut().getCut()
                        + " of the backup "
                        + KeyText.quoted(note.getStoredCut().getRunBytes(), MAX_RUN_NAME_BYTES));
            case DISMISS_CUT -> List.of("forget the last backup");
            case BEGIN_RESTORE -> List.of("restore " + keys.of(note.getBeginRestore().getKeys()));
            case END_RESTORE -> List.of("end the restore of " + keys.of(note.getEndRestore()));
            case CHANGE_NOT_SET -> List.of();
          };
      case WatchRequest watch
          when watch.getRangesCount() == 0
              || watch.getRangesList().contains(KeyRange.getDefaultInstance()) ->
          List.of(watch.getSnapshot() ? "copy and watch all keys" : "watch all keys");
      case ClearRequest clear -> List.of("clear " + keys.of(clear.getRange()));
      case TxnRequest txn when txn.getWritesCount() > 0 && txn.getWrites(0).hasClear() -> {
        // A valid transaction lists its ranges first.
        List<KeyRange> ranges =
            txn.getWritesList().stream()
                .filter(TxnWrite::hasClear)
                .map(TxnWrite::getClear)
                .distinct()
                .toList();
        yield numbered("clear in a transaction ", Lists.transform(ranges, keys::of), maxLines);
      }
      default -> List.of();
    };
  }

  private static List<String> numbered(String action, List<String> parts, int maxLines) {
    int count = parts.size();
    return IntStream.range(0, Math.min(count, maxLines))
        .mapToObj(
            i -> action + parts.get(i) + (count == 1 ? "" : " (" + (i + 1) + " of " + count + ")"))
        .toList();
  }

  /** Returns the request inside an operation of a pipelined stream, or else the argument itself. */
  static Object unwrapped(Object request) {
    if (!(request instanceof PipelineOperation operation)) {
      return request;
    }
    return switch (operation.getRequestCase()) {
      case GET -> operation.getGet();
      case MULTI_GET -> operation.getMultiGet();
      case EXISTS -> operation.getExists();
      case PAGE -> operation.getPage();
      case PUT -> operation.getPut();
      case DELETE -> operation.getDelete();
      case CLEAR -> operation.getClear();
      case INCREMENT -> operation.getIncrement();
      case SET_EXPIRY -> operation.getSetExpiry();
      case TXN -> operation.getTxn();
      case REQUEST_NOT_SET -> operation;
    };
  }
}
