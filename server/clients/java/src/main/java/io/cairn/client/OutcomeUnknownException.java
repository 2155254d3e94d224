package io.cairn.client;

import io.cairn.api.FailureStatus;
import org.jspecify.annotations.Nullable;

/**
 * A write that may or may not have been applied. It may still be applied shortly after this
 * exception. Read the key to find out, then decide whether to write again.
 */
public final class OutcomeUnknownException extends CairnException {

  private static final long serialVersionUID = 1L;

  OutcomeUnknownException(FailureStatus status, @Nullable Throwable cause) {
    super(status, cause);
  }
}
