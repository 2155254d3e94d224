package io.cairn.client;

/** See {@link WriteOption#keepExpiry}. */
enum KeepExpiry implements WriteOption {
  KEEP_EXPIRY
}
