/** Internal: the node's certificate and the CAs that it trusts, which are renewed while it runs. */
@NullMarked
package io.cairn.node.tls;

import org.jspecify.annotations.NullMarked;
