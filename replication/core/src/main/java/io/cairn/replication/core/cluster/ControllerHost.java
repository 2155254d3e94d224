package io.cairn.replication.core.cluster;

import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.MetadataChange;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The I/O that a {@link ControllerRole} needs. No method blocks. */
public interface ControllerHost {

  /**
   * Proposes a change of the metadata.
   *
   * @param then is called once, later, with the result or with null if there was no answer. The
   *     metadata of an applied change has been passed on by then.
   */
  void propose(MetadataChange change, Consumer<@Nullable ChangeResult> then);

  /** Logs a sentence for operators. */
  void info(String sentence);

  void warn(String sentence);

  /** Stops the node. */
  void fail(String what, RuntimeException why);
}
