package io.cairn.test;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Gives a test class, or a single test, real nodes of Cairn. Its methods may have parameters of the
 * types {@link io.cairn.client.DistributedKVStore}, {@link io.cairn.client.CairnClient} and {@link
 * CairnCluster}.
 *
 * <p>The nodes of a class are started once. All nodes are running when a test begins; the data of
 * earlier tests is still there. A method or a nested class with an annotation of its own gets nodes
 * of its own. It also works as part of a composed annotation.
 */
@Documented
@Inherited
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(CairnExtension.class)
public @interface CairnTest {

  /** Number of nodes: 1, 3 or 5. */
  int nodes() default 1;

  /** Settings of each node, as in the configuration file: {@code "limits.max-value=2MiB"}. */
  String[] settings() default {};
}
