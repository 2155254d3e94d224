package io.cairn.client;

import io.cairn.api.FailureStatus;
import org.jspecify.annotations.Nullable;

/**
 * A write that was applied, but on fewer in-sync replicas than a STRONG write needs. There is no
 * need to repeat it. Readers may see it. It is lost only if all replicas that have it are lost.
 */
public final class BelowLevelException extends CairnException {

  private static final long serialVersionUID = 1L;

  BelowLevelException(FailureStatus status, @Nullable Throwable cause) {
    super(status, cause);
  }
}
