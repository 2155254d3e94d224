package io.cairn.reliability.run;

import com.google.common.collect.Sets;
import io.cairn.reliability.bed.Alarm;
import io.cairn.reliability.bed.Cluster;
import io.cairn.reliability.bed.Installation;
import io.cairn.reliability.bed.Member;
import io.cairn.reliability.faults.Verdict;
import io.cairn.rig.Waits;
import io.cairn.v1.StatusResponse;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Polls all nodes during a round, and fails it for each alarm that has no cause. */
final class Observer implements AutoCloseable {
  private static final int POLL_MILLIS = 500;

  private final Cluster cluster;
  private final Verdict verdict;
  private final Set<String> oldProblems;
  private final boolean isCalm;
  private volatile boolean isOver;

  /**
   * Starts the polls.
   *
   * @param oldProblems what {@link #problems} returned before the round
   * @param isCalm true if no status may name a new problem until a node is harmed
   */
  Observer(Cluster cluster, Verdict verdict, List<String> oldProblems, boolean isCalm) {
    this.cluster = cluster;
    this.verdict = verdict;
    this.oldProblems = oldProblems.stream().map(Observer::kind).collect(Collectors.toSet());
    this.isCalm = isCalm;
    for (Member member : cluster.members()) {
      Runnable polls =
          () -> {
            for (; !isOver; Waits.pauseMillis(POLL_MILLIS)) {
              poll(member);
            }
          };
      new Thread(polls, "observer of node " + member.id()).start();
    }
  }

  /** Returns the problems that the nodes report now. */
  static List<String> problems(Cluster cluster) {
    return cluster.members().stream()
        .flatMap(member -> member.status().stream())
        .flatMap(status -> problems(cluster, status))
        .toList();
  }

  /** True if the status of any node says that a node stands aside. */
  static boolean isAnyAside(Cluster cluster) {
    return cluster.members().stream()
        .flatMap(member -> member.status().stream())
        .anyMatch(status -> status.getNetwork().getAsideCount() > 0);
  }

  /** Nodes with their data in memory are right to warn of that. */
  private static Stream<String> problems(Cluster cluster, StatusResponse status) {
    boolean isInMemory = cluster.installation().disk() == Installation.Disk.MEMORY;
    return status.getProblemsList().stream()
        .filter(problem -> !(isInMemory && problem.contains("lies on tmpfs")));
  }

  List<String> newProblems() {
    return problems(cluster).stream().filter(this::isNew).toList();
  }

  private boolean isNew(String problem) {
    return !oldProblems.contains(kind(problem));
  }

  private static String kind(String problem) {
    return problem.replaceAll("\\d+", "");
  }

  private void poll(Member member) {
    int away = verdict.away();
    StatusResponse status = member.status().orElse(StatusResponse.getDefaultInstance());
    if (isOver) {
      return;
    }
    for (String alarm : Alarm.falseOnes(status, Sets.union(member.caused(), verdict.caused()))) {
      verdict.fail("node " + member.id() + " raises a false alarm: " + alarm);
    }
    if (verdict.harmed().isEmpty() && away == verdict.away()) {
      status
          .getNetwork()
          .getAsideMap()
          .forEach((id, reason) -> {
            if (id != away) {
              verdict.fail("node " + id + " stands aside without a fault: " + reason);
            }
          });
      problems(cluster, status)
          .filter(problem -> isCalm && isNew(problem))
          .forEach(problem ->
              verdict.fail("node " + member.id() + " reports without a fault: " + problem));
    }
  }

  @Override
  public void close() {
    isOver = true;
  }
}
