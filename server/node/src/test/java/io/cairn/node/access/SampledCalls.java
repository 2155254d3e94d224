package io.cairn.node.access;

import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import io.cairn.v1.SampledCall;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.junit.jupiter.api.function.Executable;

/** Samples nodes for exactly as long as some calls take, so that no test depends on a clock. */
public final class SampledCalls {

  private SampledCalls() {}

  public static List<SampledCall> during(List<CairnNode> nodes, Executable calls) throws Throwable {
    List<Sampler> samplers = nodes.stream().map(TestNodes::sampler).toList();
    List<Sampler.Recording> recordings =
        samplers.stream().map(it -> Objects.requireNonNull(it.beginOrNull())).toList();
    try {
      calls.execute();
    } finally {
      for (int i = 0; i < samplers.size(); i++) {
        samplers.get(i).end(recordings.get(i));
      }
    }
    return recordings.stream().flatMap(it -> it.estimates().stream()).toList();
  }

  /** Returns for example "write a 1 5": the key, the calls and the bytes. */
  public static String text(SampledCall call) {
    return String.format(
        Locale.ROOT,
        "%s %s %d %d",
        call.getWrite() ? "write" : "read",
        call.getKey().toStringUtf8(),
        Math.round(call.getCalls()),
        Math.round(call.getBytes()));
  }
}
