package io.cairn.spring;

import static java.time.temporal.ChronoUnit.MILLIS;
import static org.springframework.session.FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME;

import com.google.common.collect.Comparators;
import io.cairn.api.Printable;
import io.cairn.client.Codec;
import io.cairn.spring.SessionRecords.Versioned;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.session.PrincipalNameIndexResolver;
import org.springframework.session.Session;
import org.springframework.session.SessionIdGenerator;

/**
 * One request's view of a session. It records what the request changes, and saves only that. An
 * asynchronous request may use it on several threads.
 */
public final class CairnSession implements Session {

  private static final Logger LOG = LoggerFactory.getLogger(CairnSession.class);
  private static final PrincipalNameIndexResolver<Session> USERS =
      new PrincipalNameIndexResolver<>();
  private static final Set<String> USER_ATTRIBUTES =
      Set.of(PRINCIPAL_NAME_INDEX_NAME, "SPRING_SECURITY_CONTEXT");

  /** The state that all sessions of a repository share. */
  record Context(SessionRecords records, Codec<Object> codec, SessionIdGenerator ids) {}

  private final Context context;

  /** The attributes that the request has read or set. A null value is an absent attribute. */
  private final Map<String, @Nullable Object> values = new HashMap<>();

  private final Set<String> changed = new HashSet<>();
  private Versioned saved;
  private boolean isNew;
  private String id;
  private Instant lastAccessed;
  private @Nullable Duration newMaxInactive;

  CairnSession(Context context, Versioned saved, boolean isNew) {
    this.context = context;
    this.saved = saved;
    this.isNew = isNew;
    id = saved.session().id();
    lastAccessed = saved.session().lastAccessed();
  }

  @Override
  public synchronized String getId() {
    return id;
  }

  /** The old id stays valid until the session is saved, and then both change atomically. */
  @Override
  public synchronized String changeSessionId() {
    String newId = context.ids().generate();
    context.records().link(newId, saved.session().id());
    id = newId;
    return id;
  }

  @Override
  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
  public synchronized <T> @Nullable T getAttribute(String name) {
    byte[] encoded = saved.session().attributes().get(name);
    if (encoded != null && !values.containsKey(name)) {
      values.put(name, decodeOrNull(name, encoded));
    }
    return (T) values.get(name);
  }

  /** After an upgrade of a class, an exception would lock the user out until the session ends. */
  private @Nullable Object decodeOrNull(String name, byte[] encoded) {
    try {
      return context.codec().decode(encoded);
    } catch (RuntimeException failed) {
      LOG.warn("The session attribute {} is unreadable and ignored.", Printable.line(name), failed);
      return null;
    }
  }

  @Override
  public synchronized Set<String> getAttributeNames() {
    Set<String> names = new HashSet<>(saved.session().attributes().keySet());
    names.addAll(values.keySet());
    names.removeIf(name -> getAttribute(name) == null);
    return names;
  }

  @Override
  public synchronized void setAttribute(String name, @Nullable Object value) {
    values.put(name, value);
    changed.add(name);
  }

  @Override
  public synchronized void removeAttribute(String name) {
    // Frameworks remove attributes just in case, which must not hit one that was added meanwhile.
    if (values.get(name) != null || saved.session().attributes().containsKey(name)) {
      setAttribute(name, null);
    }
  }

  @Override
  public synchronized Instant getCreationTime() {
    return saved.session().created();
  }

  @Override
  public synchronized void setLastAccessedTime(Instant time) {
    lastAccessed = time.truncatedTo(MILLIS);
  }

  @Override
  public synchronized Instant getLastAccessedTime() {
    return lastAccessed;
  }

  @Override
  public synchronized void setMaxInactiveInterval(Duration interval) {
    newMaxInactive = interval;
  }

  @Override
  public synchronized Duration getMaxInactiveInterval() {
    return newMaxInactive == null ? saved.session().maxInactive() : newMaxInactive;
  }

  @Override
  public synchronized boolean isExpired() {
    return withChanges(saved.session(), Map.of()).isExpired();
  }

  /** Drops the changes if the session has ended. */
  synchronized void save() {
    StoredSession before = saved.session();
    if (!isNew && changed.isEmpty() && withChanges(before, Map.of()).equals(before)) {
      return; // Spring Session saves twice in most requests
    }
    Map<String, byte @Nullable []> encoded = new HashMap<>();
    for (String name : changed) {
      Object value = values.get(name);
      encoded.put(name, value == null ? null : context.codec().encode(value));
    }
    UnaryOperator<StoredSession> change = stored -> withChanges(stored, encoded);
    Versioned after =
        isNew
            ? context.records().createOrNull(before.id(), change.apply(before))
            : context.records().updateOrNull(saved, change);
    if (after != null) {
      saved = after;
      isNew = false;
      lastAccessed = after.session().lastAccessed();
      newMaxInactive = null;
      changed.clear();
    }
  }

  /** Returns an equal record if nothing changes. */
  private StoredSession withChanges(StoredSession stored, Map<String, byte @Nullable []> encoded) {
    Map<String, byte[]> attributes = new HashMap<>(stored.attributes());
    encoded.forEach((name, value) -> attributes.compute(name, (_, _) -> value));
    // A slow request must not take back the access of a later one.
    Instant access =
        stored.lastAccessed().equals(saved.session().lastAccessed())
            ? lastAccessed
            : Comparators.max(lastAccessed, stored.lastAccessed());
    Duration maxInactive = newMaxInactive == null ? stored.maxInactive() : newMaxInactive;
    StoredSession result =
        new StoredSession(id, stored.created(), access, maxInactive, stored.user(), attributes);
    if (USER_ATTRIBUTES.stream().noneMatch(encoded::containsKey)) {
      return result;
    }
    Session view = new CairnSession(context, new Versioned(result, saved.version()), false);
    return result.withUser(USERS.resolveIndexValueFor(view));
  }
}
