package io.cairn.compare.interfaces;

import java.io.IOException;

/** Work that calls other processes. */
interface Step {
  void run() throws IOException, InterruptedException;
}
