package io.cairn.node.access;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.sun.management.ThreadMXBean;
import io.cairn.api.Tokens;
import io.cairn.node.TestNodes;
import io.cairn.node.config.Address;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.trace.SlowCalls;
import io.cairn.node.trace.Trace;
import io.cairn.v1.BackupsRequest;
import io.cairn.v1.ChangeFeedGrpc;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.KeyRange;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.LastCut;
import io.cairn.v1.MomentsGrpc;
import io.cairn.v1.PipelineAnswer;
import io.cairn.v1.PipelineOperation;
import io.cairn.v1.PipelineRequest;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Fails for a service, a call or a key field of the protos that has no rule. */
class AccessRulesTest {
  private static final List<ServiceDescriptor> SERVICES =
      List.of(
          KvGrpc.getServiceDescriptor(),
          MomentsGrpc.getServiceDescriptor(),
          ChangeFeedGrpc.getServiceDescriptor(),
          ClusterGrpc.getServiceDescriptor());

  static Stream<MethodDescriptor<?, ?>> methods() {
    return SERVICES.stream().flatMap(service -> service.getMethods().stream());
  }

  /** Returns the places that name keys in all calls that an ordinary user can make. */
  static List<Probe> probes() {
    return methods()
        .filter(method -> AccessRules.of(method).privilege() == Privilege.USE)
        .flatMap(method -> Probe.of(method).stream())
        .toList();
  }

  @Test
  void everyServiceIsKnown() throws IOException {
    List<String> services = new ArrayList<>();
    try (Stream<Path> protos = Files.list(Path.of("../api/src/main/protobuf/cairn/v1"))) {
      for (Path proto : protos.toList()) {
        Files.readAllLines(proto).stream()
            .filter(line -> line.startsWith("service "))
            .forEach(line -> services.add("cairn.v1." + line.split(" ", -1)[1]));
      }
    }
    assertThat(SERVICES).map(ServiceDescriptor::getName).hasSameElementsAs(services);
    assertThat(KeyRange.getDescriptor().getFields())
        .map(FieldDescriptor::getName)
        .containsExactly("start", "end", "prefix");
  }

  @Test
  void everyCallHasARule() {
    assertThat(
            methods()
                .filter(method -> AccessRules.of(method).privilege() != Privilege.USE)
                .collect(
                    Collectors.toMap(
                        MethodDescriptor::getFullMethodName,
                        method -> AccessRules.of(method).privilege())))
        .isEqualTo(
            Map.of(
                "cairn.v1.Cluster/Status",
                Privilege.MONITOR,
                "cairn.v1.Cluster/Change",
                Privilege.OPERATE,
                "cairn.v1.Cluster/Cut",
                Privilege.BACK_UP,
                "cairn.v1.Moments/Hold",
                Privilege.BACK_UP,
                "cairn.v1.Cluster/Sample",
                Privilege.ADMINISTER,
                "cairn.v1.Cluster/Digest",
                Privilege.OPERATE));
  }

  @Test
  void onlyABackupMayChangeTheNoteOfTheLastCut() {
    BackupsRequest.Builder request = BackupsRequest.newBuilder();
    for (BackupsRequest change :
        List.of(
            request.setDismissCut(true).build(),
            request.setStoredCut(LastCut.getDefaultInstance()).build())) {
      Role.BUILT_IN.forEach((name, role) ->
          assertThat(
                  isAllowed(User.of(name, List.of(role)), ClusterGrpc.getBackupsMethod(), change))
              .as(name)
              .isEqualTo(name.equals("backup") || name.equals("admin")));
    }
  }

  @Test
  void everyKeyFieldIsChecked() {
    User user =
        User.of(
            "billing",
            List.of(
                new Role(
                    List.of(ByteString.copyFromUtf8("prices/")),
                    List.of(ByteString.copyFromUtf8("orders/")),
                    Set.of())));
    assertThat(probes()).hasSizeGreaterThan(30);
    for (Probe probe : probes()) {
      for (String key : List.of("orders/1", "prices/1", "users/1", "orders", "")) {
        boolean isAllowed = key.equals("orders/1") || (key.equals("prices/1") && !probe.writes());
        assertThat(isAllowed(user, probe.method(), probe.request(key, "orders/0")))
            .as("%s with %s", probe, key)
            .isEqualTo(isAllowed);
      }
    }
  }

  @SuppressWarnings("unchecked") // the request was made for the method
  private static <Q> boolean isAllowed(User user, MethodDescriptor<Q, ?> method, Object request) {
    return request instanceof PipelineRequest many
        ? many.getOperationsList().stream()
            .allMatch(one -> KeyPermissions.operation(user, one) == null)
        : AccessRules.of(method).keys().apply(user, (Q) request) == null;
  }

  @AutoClose private final NodeMetrics metrics = new NodeMetrics(Integer.MAX_VALUE);

  /** Counts bytes from the first run on, so the result does not depend on the compiler. */
  @Test
  void aCheckAllocatesNothing(@TempDir Path folder) throws IOException {
    Path file =
        Files.writeString(
            folder.resolve("access.yaml"),
            "roles: {r: {write: [a/, b/, orders/, z/]}}\nusers: {u: {roles: r, tokens: '%s'}}"
                .formatted(Tokens.hash("secret")));
    Access access =
        new Access(
            new NodeConfig.Network(new Address("::1", 0), null, null, false, null, file, 1_000, 32),
            null,
            new SlowCalls(TestNodes.load(Map.of()), key -> 0, metrics),
            () -> {});
    CallOrigin origin =
        new CallOrigin(access, new Connection("here", false, null), "Bearer secret");
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    for (Probe probe : probes()) {
      Object request = probe.request("orders/1", "orders/0");
      if (request instanceof PipelineRequest && probe.toString().contains("clear")) {
        continue; // it goes into the audit log
      }
      Supplier<@Nullable Object> check = check(origin, probe.method(), request);
      assertThat(check.get()).isNull();
      long before = threads.getCurrentThreadAllocatedBytes();
      for (int i = 0; i < 10_000; i++) {
        var _ = check.get();
      }
      long bytesEach = (threads.getCurrentThreadAllocatedBytes() - before) / 10_000;
      assertThat(bytesEach).as("%s", probe).isZero();
    }
  }

  @SuppressWarnings("unchecked") // the request was made for the method
  private static <Q> Supplier<@Nullable Object> check(
      CallOrigin origin, MethodDescriptor<Q, ?> method, Object request) {
    if (request instanceof PipelineRequest many) {
      PipelineOperation operation = many.getOperations(0);
      return () -> {
        origin.onAnswer(operation, PipelineAnswer.getDefaultInstance(), 1, 2, Trace.NONE);
        return origin.admitOrRefuse(operation);
      };
    }
    AccessRules.Rule<Q> rule = AccessRules.of(method);
    return () -> origin.refusalOrNull("call", rule, (Q) request);
  }
}
