package io.cairn.reliability.size;

import io.cairn.client.AsyncCairnClient;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.reliability.FaultyDisk;
import io.cairn.rig.LocalNode;
import io.cairn.rig.LocalNodes;
import io.cairn.rig.Program;
import io.cairn.rig.Waits;
import io.cairn.rig.load.Answer;
import io.cairn.rig.load.Lanes;
import io.cairn.rig.load.LoopClock;
import io.cairn.rig.load.Operations;
import io.cairn.rig.load.PacedLoop;
import io.cairn.rig.load.Schedule;
import io.cairn.rig.load.Timeline;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.LongFunction;

/**
 * Offers a node on a slow disk three times the gets and puts that it can do, with a deadline of 1
 * s.
 */
public final class Overload {
  private static final double LEAST_SHARE = 0.7;
  private static final int UNDER_WAY = 40_000;
  private static final int PROGRAMS = 8;
  private static final int SECONDS = 12;

  private Overload() {}

  /** Returns true if the node kept most of its capacity. */
  public static boolean run(Path cairn, Path folder) throws IOException, InterruptedException {
    Path data = folder.resolve("data");
    FaultyDisk disk = FaultyDisk.create(folder.resolve("disk"), data);
    // A small cache and small records, so that the disk is the limit and not the processors.
    Map<String, String> small =
        Map.of(
            "CAIRN_STORAGE_BLOCK_CACHE",
            "8MiB",
            "CAIRN_STORAGE_WRITE_MEMORY",
            "16MiB",
            "CAIRN_STORAGE_WRITE_BUFFER",
            "8MiB",
            "CAIRN_LIMITS_MAX_VALUE",
            "64KiB",
            "CAIRN_LOG_MAX_RECORD",
            "256KiB");
    Program slow = Program.cairn(cairn).with(disk.environment()).with(small);
    List<CairnClient> hasty = new ArrayList<>();
    try (LocalNode node =
            new LocalNode(
                slow,
                LocalNodes.single(1, data, LocalNodes.freeAddress()),
                folder.resolve("node.log"));
        CairnClient patient = CairnClient.connect(node.start())) {
      while (hasty.size() < PROGRAMS) {
        hasty.add(
            CairnClient.builder()
                .endpoints(node.address())
                .deadline(Duration.ofSeconds(1))
                .build());
      }
      LongFunction<AsyncCairnClient> program =
          number -> hasty.get((int) (number % PROGRAMS)).async();
      Documents documents = Documents.ofMib(200);
      documents.load(patient);
      disk.delayReads(10);
      boolean getsHold =
          holds(
              "gets",
              32,
              (number, answer) -> answer.from(program.apply(number).get(documents.anyKey())));
      disk.mend();
      disk.delaySyncs(100);
      byte[] value = Documents.value(Documents.VALUE_BYTES);
      return holds(
              "puts",
              640,
              (number, answer) -> answer.from(program.apply(number).put(documents.anyKey(), value)))
          && getsHold;
    } finally {
      hasty.forEach(CairnClient::close);
    }
  }

  private static boolean holds(String name, int saturating, Operations calls)
      throws InterruptedException {
    double capacity = Lanes.runFor(saturating, Duration.ofSeconds(SECONDS / 2), calls).perSecond();
    Map<String, Integer> failures = new ConcurrentSkipListMap<>();
    PacedLoop loop =
        new PacedLoop(new Schedule.Open(Math.round(3 * capacity)), UNDER_WAY, LoopClock.real());
    Timeline timeline =
        loop.start(
            name, (number, answer) -> calls.start(number, new CountedAnswer(answer, failures)));
    Waits.pauseMillis(SECONDS * 1_000L);
    loop.finish();
    // In the first seconds, the queues only fill.
    double done =
        timeline.answersBySecond().subList(SECONDS / 3, SECONDS - 1).stream()
            .mapToLong(Long::longValue)
            .average()
            .orElse(0);
    System.out.printf(
        Locale.ROOT,
        "%s: capacity %.0f a second, under overload %.2f of it; by second %s; failures %s%n",
        name,
        capacity,
        done / capacity,
        timeline.answersBySecond(),
        failures);
    return done >= LEAST_SHARE * capacity;
  }

  private record CountedAnswer(Answer answer, Map<String, Integer> failures) implements Answer {
    @Override
    public void succeeded() {
      answer.succeeded();
    }

    @Override
    public void failed(Throwable cause) {
      failures.merge(
          cause instanceof CairnException known ? known.reason().name() : cause.toString(),
          1,
          Integer::sum);
      answer.failed(cause);
    }
  }
}
