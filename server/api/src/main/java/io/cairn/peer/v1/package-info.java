/** Internal: the messages that nodes send each other. */
package io.cairn.peer.v1;
