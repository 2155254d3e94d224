package io.cairn.spring;

import io.cairn.client.CairnClient;
import io.cairn.client.Codec;
import io.cairn.client.TxnResult;
import io.cairn.spring.SessionRecords.Versioned;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.SessionIdGenerator;

/**
 * Keeps the sessions of Spring Session in Cairn. A save writes only what its request has changed,
 * and nothing if the session has been deleted, has expired or has got another id in the meantime.
 * All calls are {@code STRONG}, whatever the client's default is.
 */
public final class CairnSessionRepository
    implements FindByIndexNameSessionRepository<CairnSession> {

  private final CairnSession.Context context;
  private final Duration timeout;

  /**
   * Makes a repository.
   *
   * @param prefix of all its keys
   * @param timeout after which an idle session expires; negative for never
   * @param codec of the attributes' values
   * @param ids such as {@code UuidSessionIdGenerator.getInstance()}
   */
  public CairnSessionRepository(
      CairnClient client,
      String prefix,
      Duration timeout,
      Codec<Object> codec,
      SessionIdGenerator ids) {
    if (timeout.isZero()) {
      throw new IllegalArgumentException(
          "With a timeout of 0, every session would expire at once. For no expiry, use -1.");
    }
    context = new CairnSession.Context(new SessionRecords(client, prefix), codec, ids);
    this.timeout = timeout;
  }

  @Override
  public CairnSession createSession() {
    Instant now = Instant.ofEpochMilli(System.currentTimeMillis());
    StoredSession empty =
        new StoredSession(context.ids().generate(), now, now, timeout, null, Map.of());
    return new CairnSession(context, new Versioned(empty, TxnResult.UNKNOWN_VERSION), true);
  }

  @Override
  public void save(CairnSession session) {
    session.save();
  }

  @Override
  public @Nullable CairnSession findById(String id) {
    Versioned found = context.records().findOrNull(id);
    return found == null ? null : new CairnSession(context, found, false);
  }

  @Override
  public void deleteById(String id) {
    context.records().delete(id);
  }

  /** Finds nothing in any index but that of the principal name. */
  @Override
  public Map<String, CairnSession> findByIndexNameAndIndexValue(String index, String value) {
    Map<String, CairnSession> sessions = new HashMap<>();
    if (index.equals(PRINCIPAL_NAME_INDEX_NAME)) {
      for (Versioned found : context.records().findOfUser(value)) {
        sessions.put(found.session().id(), new CairnSession(context, found, false));
      }
    }
    return sessions;
  }
}
