/**
 * Internal: reads certificates, keys and tokens for clients and nodes, and explains TLS failures.
 */
@NullMarked
package io.cairn.client.tls;

import org.jspecify.annotations.NullMarked;
