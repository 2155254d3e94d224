package io.cairn.reliability.network;

import java.nio.file.Path;
import java.util.List;

/**
 * The arguments of a run.
 *
 * @param cairn the {@code bin/cairn} of a distribution
 * @param folder for the logs
 * @param cases names with commas between them, in which * stands for any text
 * @param holdSeconds the least duration of a fault; with 0 it ends as soon as it can be judged
 * @param isTimed false on a busy machine: calls must work again, but their pause is not judged
 */
record Options(
    Path cairn,
    Path folder,
    String cases,
    int nodes,
    boolean hasTls,
    int holdSeconds,
    boolean isTimed) {

  /** Parses {@code CAIRN FOLDER CASES [3|5] [tls] [SECONDSs] [untimed]}. */
  static Options parse(List<String> words) {
    List<String> rest = words.subList(3, words.size());
    int holdSeconds = 0;
    for (String word : rest) {
      if (word.matches("\\d+s")) {
        holdSeconds = Integer.parseInt(word.replace("s", ""));
      } else if (!word.matches("3|5|tls|untimed")) {
        throw new IllegalArgumentException(
            "Expected 3, 5, tls, untimed or a time such as 60s, not " + word + ".");
      }
    }
    return new Options(
        Path.of(words.get(0)).toAbsolutePath(),
        Path.of(words.get(1)).toAbsolutePath(),
        words.get(2).equals("all") ? "*" : words.get(2),
        rest.contains("5") ? 5 : 3,
        rest.contains("tls"),
        holdSeconds,
        !rest.contains("untimed"));
  }
}
