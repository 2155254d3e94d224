/** Internal: reads certificates, keys and tokens for clients and nodes, and words TLS failures. */
@NullMarked
package io.cairn.client.tls;

import org.jspecify.annotations.NullMarked;
