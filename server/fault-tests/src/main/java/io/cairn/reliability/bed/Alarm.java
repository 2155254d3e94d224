package io.cairn.reliability.bed;

import io.cairn.v1.StatusResponse;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * What a node's status may say only if the run has caused it on that node. A slow disk is not among
 * them, because the run does not know how fast the machine's own disk is.
 */
public enum Alarm {
  LOST_WRITES("may lack confirmed writes|(leader|replicas) lacks?\\b"),
  BAD_DISK("damaged|[Cc]heck the disk|has stopped, and is being reopened"),
  FULL_DISK("disk is full|disk-reserve|no inodes|disk lacks");

  private final Pattern words;

  Alarm(String words) {
    this.words = Pattern.compile(words);
  }

  /** Returns the sentences of a status that raise any alarm but those that were caused. */
  public static List<String> falseOnes(StatusResponse status, Set<Alarm> caused) {
    return Stream.concat(status.getProblemsList().stream(), status.getRepairsList().stream())
        .filter(sentence ->
            Stream.of(values())
                .anyMatch(one -> !caused.contains(one) && one.words.matcher(sentence).find()))
        .toList();
  }
}
