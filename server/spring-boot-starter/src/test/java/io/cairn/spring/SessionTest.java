package io.cairn.spring;

import static io.cairn.spring.SessionApplication.LOGGED_IN;
import static io.cairn.spring.SessionApplication.securityContext;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.springframework.session.FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME;

import com.google.common.primitives.ImmutableLongArray;
import io.cairn.client.CairnClient;
import io.cairn.client.Codec;
import io.cairn.client.DistributedKVStore;
import io.cairn.client.InvalidRequestException;
import io.cairn.client.VersionedValue;
import io.cairn.node.CairnMember;
import io.cairn.spring.SessionApplication.Browser;
import java.io.Serializable;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.session.MapSessionRepository;
import org.springframework.session.SessionRepository;
import org.springframework.session.UuidSessionIdGenerator;
import org.springframework.session.security.SpringSessionBackedSessionRegistry;

/** Spring Session has no suite for repositories, so these tests also use it in a real Tomcat. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings("NullAway.Init")
class SessionTest {

  private static final String PREFIX = "spring-session/";
  private static final Duration TIMEOUT = Duration.ofMinutes(20);

  private final List<String> calls = new CopyOnWriteArrayList<>();
  private ConfigurableApplicationContext application;
  private DistributedKVStore store;
  private CairnSessionRepository sessions;

  /** That of another instance, which records its calls. */
  private CairnSessionRepository other;

  record Cart(String item) implements Serializable {}

  @BeforeAll
  void start(@TempDir Path directory) {
    application =
        SessionApplication.start(
            "cairn.session.enabled=true",
            "spring.session.timeout=1200",
            "server.servlet.session.timeout=5m",
            "server.servlet.session.cookie.name=ID",
            "cairn.consistency=eventual",
            "cairn.member.data-dir=" + directory,
            "cairn.member.listen=127.0.0.1:0",
            "cairn.member.split-keys=" + PREFIX + "8," + PREFIX + "users",
            "cairn.member.log.disk-reserve=64MiB",
            "cairn.member.log.segment-size=8MiB",
            "cairn.member.limits.max-unapplied=4MiB",
            "cairn.member.log.max-record=1280KiB");
    sessions = application.getBean(CairnSessionRepository.class);
    store =
        DistributedKVStore.over(
            CairnClient.builder()
                .endpoints("127.0.0.1:" + application.getBean(CairnMember.class).port())
                .listener((call, _, _, _) -> calls.add(call))
                .build());
    other = repository(JavaSerialization.ofSessions(List.of()));
  }

  private CairnSessionRepository repository(Codec<Object> codec) {
    return new CairnSessionRepository(
        store.client(), PREFIX, TIMEOUT, codec, UuidSessionIdGenerator.getInstance());
  }

  @AfterAll
  void stop() {
    store.close();
    application.close();
  }

  @BeforeEach
  void clear() {
    store.clear();
  }

  private String logIn(String user) {
    CairnSession session = sessions.createSession();
    session.setAttribute(LOGGED_IN, securityContext(user));
    sessions.save(session);
    return session.getId();
  }

  private CairnSession find(String id) {
    return requireNonNull(sessions.findById(id));
  }

  private void change(String id, Consumer<CairnSession> change) {
    CairnSession session = find(id);
    change.accept(session);
    sessions.save(session);
  }

  private List<String> keysButTombstones() {
    return store.keys().stream().filter(key -> !key.endsWith("/ended")).toList();
  }

  private long ttlMillis(String key) {
    return stored(key).ttlMillis();
  }

  private VersionedValue stored(String key) {
    return requireNonNull(store.client().get(key.getBytes(UTF_8)));
  }

  @ParameterizedTest
  @CsvSource({
    "/login:ann, /pause",
    "/login:ann, /pause/set:cart",
    "/login:ann, /pause/login:ann",
    "/login:ann, /changeId/pause",
    "/login:ann, /pause/changeId/login:ann",
    "/login:ann, /changeId/changeId/flush/pause/set:cart",
    ", /login:ann/flush/pause/set:cart",
    ", /login:ann/flush/pause/changeId"
  })
  void aRunningRequestNeverUndoesALogout(String before, String slow) {
    for (boolean logsOut : new boolean[] {true, false}) {
      Browser browser = new Browser(application);
      if (before != null) {
        browser.visit(before);
      }
      Supplier<String> running = browser.begin(slow);
      if (logsOut) {
        browser.visit("/logout");
      }
      assertThat(running.get()).contains(LOGGED_IN);
      assertThat(keysButTombstones()).hasSize(logsOut ? 0 : 2);
      assertThat(other.findByPrincipalName("ann")).hasSize(logsOut ? 0 : 1);
    }
  }

  @Test
  void aLogoutEndsTheSessionUnderEachOfItsIds() {
    Browser browser = new Browser(application);
    browser.visit("/login:ann");
    assertThat(browser.cookie()).startsWith("ID=");
    browser.visit("/changeId/logout");
    assertThat(keysButTombstones()).isEmpty();

    browser.visit("/login:ann");
    Supplier<String> logout = browser.begin("/pause/logout");
    browser.visit("/changeId");
    assertThat(browser.visit("/changeId")).contains(LOGGED_IN);
    assertThat(logout.get()).isEmpty();
    assertThat(keysButTombstones()).isEmpty();
    assertThat(browser.visit("/")).isEqualTo("[]");
  }

  @Test
  void aSessionThatIsDeletedBeforeItsFirstSaveIsNeverStored() {
    for (int deleted = 0; deleted < 3; deleted++) {
      CairnSession session = sessions.createSession();
      List<String> ids =
          List.of(session.getId(), session.changeSessionId(), session.changeSessionId());
      other.deleteById(ids.get(deleted));
      sessions.save(session);
      assertThat(keysButTombstones()).isEmpty();
    }
  }

  @Test
  void ofTwoChangesOfTheIdOneWins() {
    String id = logIn("ann");
    CairnSession first = find(id);
    CairnSession second = find(id);
    CairnSession slow = find(id);
    first.changeSessionId();
    second.changeSessionId();
    slow.setAttribute("late", 1);
    change(id, session -> session.setAttribute("early", 1));
    List.of(first, second, slow, first).forEach(sessions::save);

    assertThat(sessions.findById(id)).isNull();
    assertThat(find(first.getId()).getAttributeNames()).containsOnly(LOGGED_IN, "early");
    assertThat(sessions.findByPrincipalName("ann")).containsOnlyKeys(first.getId());
    assertThat(keysButTombstones()).hasSize(2);
  }

  @Test
  void concurrentRequestsKeepEachOthersChanges() {
    Browser browser = new Browser(application);
    browser.visit("/login:ann");
    List<Supplier<String>> running =
        IntStream.range(0, 10).mapToObj(i -> browser.begin("/set:" + i + "/pause")).toList();
    assertThat(running.parallelStream().map(Supplier::get)).hasSize(10);
    assertThat(browser.visit("/")).isEqualTo("[0, 1, 2, 3, 4, 5, 6, 7, 8, 9, " + LOGGED_IN + "]");
  }

  @Test
  void aSlowRequestTakesNothingBack() {
    String id = logIn("ann");
    CairnSession slow = find(id);
    Instant later = slow.getLastAccessedTime().plusSeconds(2);
    change(
        id,
        session -> {
          session.removeAttribute(LOGGED_IN);
          session.setAttribute("message", "bye");
          session.setLastAccessedTime(later);
          session.setMaxInactiveInterval(Duration.ofDays(1));
        });
    assertThat(slow.<Object>getAttribute(LOGGED_IN)).isNotNull();
    slow.setLastAccessedTime(later.minusSeconds(1));
    slow.removeAttribute("message");
    slow.setAttribute("cart", new Cart("tea"));
    sessions.save(slow);

    assertThat(find(id).getAttributeNames()).containsOnly("message", "cart");
    assertThat(find(id).getLastAccessedTime()).isEqualTo(later);
    assertThat(find(id).getMaxInactiveInterval()).hasDays(1);
    assertThat(keysButTombstones()).hasSize(1);
  }

  @Test
  void sessionsAreFoundByTheirUser() {
    List<String> ids = List.of(logIn("ann"), logIn("ann"), logIn("ann/x"), logIn("an"));
    change(ids.get(1), session -> session.setAttribute(PRINCIPAL_NAME_INDEX_NAME, "bob"));
    assertThat(other.findByPrincipalName("ann")).containsOnlyKeys(ids.get(0));
    assertThat(other.findByPrincipalName("bob")).containsOnlyKeys(ids.get(1));
    assertThat(other.findByIndexNameAndIndexValue("colour", "ann")).isEmpty();
    assertThat(store.keys())
        .hasSize(8)
        .noneMatch(key -> key.contains("bob") || ids.stream().anyMatch(key::contains))
        .map(key -> new String(stored(key).value(), UTF_8))
        .noneMatch(value -> ids.stream().anyMatch(value::contains));

    var registry = new SpringSessionBackedSessionRegistry<>(other);
    registry.getAllSessions("ann", false).getFirst().expireNow();
    assertThat(registry.getAllSessions("ann", false)).isEmpty();
  }

  @Test
  void theIndexEntryLivesAsLongAsItsSession() {
    String id = logIn("ann");
    assertThat(find(id).getMaxInactiveInterval()).isEqualTo(TIMEOUT);
    List<String> keys = keysButTombstones();
    for (int minutes : new int[] {1, 2, 19, 38}) {
      change(
          id,
          session ->
              session.setLastAccessedTime(session.getCreationTime().plusSeconds(60L * minutes)));
      long indexMillis = ttlMillis(keys.getLast());
      assertThat(ttlMillis(keys.getFirst()))
          .isBetween(TIMEOUT.plusMinutes(minutes - 1).toMillis(), indexMillis);
    }
    for (int seconds : new int[] {-1, Integer.MAX_VALUE}) {
      change(id, session -> session.setMaxInactiveInterval(Duration.ofSeconds(seconds)));
      assertThat(keys).allMatch(key -> ttlMillis(key) == 0);
    }
  }

  @Test
  void anExpiredSessionLeavesNothingBehind() {
    String id = logIn("ann");
    CairnSession slow = find(id);
    change(id, session -> session.setMaxInactiveInterval(Duration.ZERO));
    assertThat(sessions.findById(id)).isNull();
    slow.setMaxInactiveInterval(TIMEOUT);
    sessions.save(slow);
    assertThat(sessions.findByPrincipalName("ann")).isEmpty();
    await().until(() -> store.keys().isEmpty());
  }

  @Test
  void aRequestCostsOneGetAndOneWrite() {
    String id = logIn("ann");
    calls.clear();
    CairnSession session = requireNonNull(other.findById(id));
    session.setLastAccessedTime(session.getLastAccessedTime().plusMillis(1));
    other.save(session);
    other.save(session);
    assertThat(calls).containsExactly("Get", "Txn");
  }

  @Test
  void onlyTrustedClassesAreWrittenOrRead() {
    String id = logIn("ann");
    Object foreign = ImmutableLongArray.of(1);
    assertThatThrownBy(() -> change(id, session -> session.setAttribute("a", List.of(foreign))))
        .hasMessageContainingAll("ImmutableLongArray", "cairn.session.trusted-packages");
    assertThatThrownBy(() -> change(id, session -> session.setAttribute("a", new byte[1 << 20])))
        .isInstanceOf(InvalidRequestException.class);
    assertThat(find(id).getAttributeNames()).containsOnly(LOGGED_IN);

    CairnSessionRepository lenient = repository(JavaSerialization.ofCaches(List.of()));
    CairnSession written = requireNonNull(lenient.findById(id));
    written.setAttribute("a", foreign);
    lenient.save(written);
    change(id, session -> session.setAttribute("b", new Cart("tea")));
    assertThat(find(id).getAttributeNames()).containsOnly(LOGGED_IN, "b");
    assertThat(requireNonNull(lenient.findById(id)).<Object>getAttribute("a")).isEqualTo(foreign);
  }

  @Test
  void onlyAnApplicationThatAsksGetsTheRepository() {
    Map<String, Object> enabled = Map.of("cairn.session.enabled", true);
    assertThat(repositories(Map.of(), _ -> {})).isEmpty();
    assertThat(repositories(enabled, _ -> {})).containsExactly("cairnSessionRepository");
    assertThat(
            repositories(
                enabled,
                context ->
                    context.registerBean(
                        "own",
                        MapSessionRepository.class,
                        () -> new MapSessionRepository(Map.of()))))
        .containsExactly("own");
    ClassLoader withoutSpringSession =
        new ClassLoader(getClass().getClassLoader()) {
          @Override
          protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (name.startsWith("org.springframework.session.")) {
              throw new ClassNotFoundException(name);
            }
            return super.loadClass(name, resolve);
          }
        };
    assertThatThrownBy(
            () -> repositories(enabled, context -> context.setClassLoader(withoutSpringSession)))
        .rootCause()
        .hasMessageContaining("needs org.springframework.boot:spring-boot-session");
  }

  private static String[] repositories(
      Map<String, Object> properties, Consumer<AnnotationConfigApplicationContext> setUp) {
    try (var context = new AnnotationConfigApplicationContext()) {
      context
          .getEnvironment()
          .getPropertySources()
          .addFirst(new MapPropertySource("test", properties));
      setUp.accept(context);
      context.register(CairnAutoConfiguration.class, CairnSessionAutoConfiguration.class);
      context.refresh();
      return context.getBeanNamesForType(SessionRepository.class);
    }
  }
}
