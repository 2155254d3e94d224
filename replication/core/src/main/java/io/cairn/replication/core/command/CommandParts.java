package io.cairn.replication.core.command;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.command.Command.Check;
import io.cairn.replication.core.command.Command.Write;
import io.cairn.replication.core.command.Reply.Answer;
import io.cairn.replication.core.command.Reply.Problem;
import io.cairn.replication.core.command.Reply.Value;
import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A cross-shard command, split into one part for each shard. {@code DistributedCommand} takes each
 * part from here, adds the result of its evaluation, and gets the combined reply at the end.
 */
public final class CommandParts {

  /** One shard's part, with the indexes of its checks and gets in the whole command. */
  private static final class Part {
    final List<Integer> checks = new ArrayList<>();
    final List<Integer> gets = new ArrayList<>();
    final List<Write> writes = new ArrayList<>();
    final List<Range> scanned = new ArrayList<>();
  }

  private final Command whole;

  /** The shard of the {@link Command#decidingKey}, which logs the commit decision. */
  private final int deciding;

  private final SortedMap<Integer, Part> parts = new TreeMap<>();

  /** The value that each get has found, in the order of the whole command. */
  private final @Nullable Value[] found;

  /** The positions at which the parts have read their keys. */
  private final List<Span> seen = new ArrayList<>();

  private long foundBytes;

  /** The lowest number of a failed check in the whole command, from 1; 0 if none has failed. */
  private int failedCheck;

  private @Nullable Problem problem;

  public CommandParts(Command whole, ShardLayout layout) {
    this.whole = whole;
    deciding = layout.shardOf(whole.decidingKey());
    found = new @Nullable Value[whole.gets().size()];
    parts.put(deciding, new Part());
    for (int i = 0; i < whole.checks().size(); i++) {
      getOrCreatePart(layout.shardOf(whole.checks().get(i).key())).checks.add(i);
    }
    for (int i = 0; i < found.length; i++) {
      getOrCreatePart(layout.shardOf(whole.gets().get(i))).gets.add(i);
    }
    for (Write write : whole.writes()) {
      if (write.kind() == Write.Kind.CLEAR) {
        layout.cut(
            write.keys(), (piece, shard) -> getOrCreatePart(shard).writes.add(Write.clear(piece)));
      } else {
        getOrCreatePart(layout.shardOf(write.key())).writes.add(write);
      }
    }
    for (Range range : whole.scanned()) {
      if (range.isEmpty() && layout.shardOf(range.start()) == deciding) {
        // The empty range may supply the deciding key, and the part needs one.
        getOrCreatePart(deciding).scanned.add(range);
      }
      layout.cut(range, (piece, shard) -> getOrCreatePart(shard).scanned.add(piece));
    }
  }

  private Part getOrCreatePart(int shard) {
    return parts.computeIfAbsent(shard, _ -> new Part());
  }

  private Part part(int shard) {
    return Invariant.checkPresent(parts.get(shard), "the command has a part in the shard");
  }

  public int deciding() {
    return deciding;
  }

  /** Returns the shards other than the deciding one, each with true if the command writes there. */
  public Map<Integer, Boolean> others() {
    Map<Integer, Boolean> others = new TreeMap<>();
    parts.forEach((shard, part) -> others.put(shard, !part.writes.isEmpty()));
    others.remove(deciding);
    return others;
  }

  /** Returns the part that a shard has to run. */
  public Command of(int shard) {
    Part part = part(shard);
    List<Check> checks = part.checks.stream().map(whole.checks()::get).toList();
    List<Key> gets = part.gets.stream().map(whole.gets()::get).toList();
    return new Command(
        checks,
        gets,
        part.writes,
        part.scanned,
        whole.read().within(KeySelection.of(part.scanned)),
        shard == deciding ? whole.fence() : null);
  }

  /** Records the answer of a part that was evaluated in this attempt. */
  public void add(int shard, Answer answer) {
    Part part = part(shard);
    seen.addAll(answer.seen());
    foundBytes += answer.foundBytes();
    for (int i = 0; i < answer.found().size(); i++) {
      found[part.gets.get(i)] = answer.found().get(i);
    }
    int failed = answer.failedCheck();
    if (failed > 0) {
      boolean isRange = failed > part.checks.size();
      int number = 1 + (isRange ? whole.checks().size() : part.checks.get(failed - 1));
      failedCheck = failedCheck == 0 ? number : Math.min(failedCheck, number);
    }
  }

  /** Records a problem that the {@linkplain Problem#isJudged evaluation} of a part has found. */
  public void add(Problem judged) {
    problem = isTooLarge() ? problem : judged;
  }

  private boolean isTooLarge() {
    return problem != null && problem.kind() == Problem.Kind.ANSWER_TOO_LARGE;
  }

  /**
   * Returns how many bytes of values the deciding part may still read. Call it when all other parts
   * are evaluated.
   */
  public int answerBytesLeft(int maxAnswerBytes) {
    if (foundBytes > maxAnswerBytes) {
      problem = Evaluation.tooLarge().problem();
    }
    return (int) Math.max(0, maxAnswerBytes - foundBytes);
  }

  /** True if nothing that was recorded so far keeps the command from committing. */
  public boolean hold() {
    return failedCheck == 0 && problem == null;
  }

  /**
   * Returns the reply to the whole command, which is the one that a single shard would give. But if
   * a check failed, it has no values: that part locked nothing, so the values would not be from one
   * point in time.
   *
   * @param written what all shards have logged
   */
  public Reply join(List<CommittedOperations> written) {
    if (problem != null && (failedCheck == 0 || isTooLarge())) {
      return problem;
    }
    written.forEach(part -> part.seen().ifPresent(seen::add));
    return hold()
        ? new Answer(true, 0, false, Arrays.asList(found), List.of(), written, seen)
        : new Answer(false, failedCheck, false, List.of(), List.of(), List.of(), seen);
  }

  /**
   * Returns the reply if the deciding shard knew the result of an earlier attempt.
   *
   * @param earlier the deciding shard's answer
   * @param written what all shards have logged for that attempt
   */
  public Reply joinRepeated(Answer earlier, List<CommittedOperations> written) {
    if (!earlier.done()
        && whole.checks().isEmpty()
        && whole.scanned().isEmpty()
        && whole.fence() == null) {
      return problem != null ? problem : Problem.noSum("A value to increment");
    }
    seen.addAll(earlier.seen());
    written.forEach(part -> part.seen().ifPresent(seen::add));
    return new Answer(earlier.done(), 0, true, List.of(), List.of(), written, seen);
  }
}
