package io.cairn.compare.interfaces;

import io.cairn.timing.Turn;
import java.io.IOException;

/** One side of a {@link Row}. */
interface Contender {
  /** Names the store and its client in the report. */
  String label();

  /**
   * Takes one turn, and first starts the processes that the stage still lacks.
   *
   * @param millis for how long a load starts new calls. A job takes as long as it needs.
   */
  Turn takeTurn(Stage stage, long millis) throws IOException, InterruptedException;
}
