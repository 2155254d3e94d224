package io.cairn.cli.cluster;

import com.google.common.base.Ascii;
import io.cairn.v1.TlsStatus;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Identifies certificates by the start of their SHA-256 fingerprint, because two may have the same
 * subject.
 */
final class Fingerprints {
  private static final int SHOWN_CHARS = 23;

  private Fingerprints() {}

  static String name(String subject, String fingerprint) {
    return fingerprint.isEmpty()
        ? subject
        : subject + " (" + Ascii.truncate(fingerprint, SHOWN_CHARS, "") + ")";
  }

  /** False for a node of an older release. */
  static boolean areIn(TlsStatus tls) {
    return tls.getAuthorityFingerprintsCount() == tls.getAuthoritiesCount();
  }

  static List<String> authorities(TlsStatus tls) {
    return IntStream.range(0, tls.getAuthoritiesCount())
        .mapToObj(
            i -> name(tls.getAuthorities(i), areIn(tls) ? tls.getAuthorityFingerprints(i) : ""))
        .toList();
  }
}
