package io.cairn.node.access;

import java.util.Map;

/**
 * The contents of an access file.
 *
 * @param byToken by the hash of each of their tokens
 * @param byCertificate by the common name of their certificate
 * @param digest the start of the file's SHA-256, to compare nodes
 */
record Users(
    Map<String, User> byToken, Map<String, User> byCertificate, User anonymous, String digest) {}
