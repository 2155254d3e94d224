package io.cairn.replication.simulator.world;

/** A check has failed. The message says what was expected and what was seen instead. */
public final class Failure extends AssertionError {
  private static final long serialVersionUID = 1L;

  public Failure(String message) {
    super(message);
  }

  /**
   * @param problem a sentence with a {@code {}} for each value; extra values are appended
   */
  public static void require(boolean holds, String problem, long... values) {
    if (!holds) {
      StringBuilder text = new StringBuilder(problem);
      for (long value : values) {
        int place = text.indexOf("{}");
        if (place < 0) {
          text.append(", ").append(value);
        } else {
          text.replace(place, place + 2, Long.toString(value));
        }
      }
      throw new Failure(text.toString());
    }
  }
}
