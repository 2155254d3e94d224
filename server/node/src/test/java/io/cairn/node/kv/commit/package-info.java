@NullMarked
package io.cairn.node.kv.commit;

import org.jspecify.annotations.NullMarked;
