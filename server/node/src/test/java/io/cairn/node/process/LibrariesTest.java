package io.cairn.node.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.storage.engine.StoreResources;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** If the class path has a wrong version of a library, the error names the right version. */
class LibrariesTest {

  @ParameterizedTest
  @ValueSource(
      strings = {
        "org/rocksdb/Cache",
        "Could not initialize class org.rocksdb.Cache",
        "'void org.rocksdb.Cache.use(com.google.common.collect.ImmutableList)'",
        "'com.google.common.collect.ImmutableList org.rocksdb.Cache.all()'"
      })
  void namesTheLibraryAndItsVersion(String message) {
    assertThat(Libraries.explain(new NoClassDefFoundError(message)))
        .hasMessageMatching(
            "The class path has a library in a version that Cairn does not work with: use"
                + " rocksdbjni \\d+\\.\\d+\\.\\d+ \\(java.lang.NoClassDefFoundError: .*\\)\\.");
  }

  @Test
  void onlyPatchReleasesOfRocksDbAreAccepted() {
    String artifact = "org.rocksdb:rocksdbjni";
    String series = StoreResources.rocksDbVersion().replaceFirst("\\.\\d+$", "");
    Libraries.check(artifact, series + ".99");
    Libraries.check(artifact, null);
    for (String other : List.of("11.1.1", series + "0.1", "99.0.0")) {
      assertThatThrownBy(() -> Libraries.check(artifact, other))
          .hasMessageContaining(
              "rocksdbjni " + other + ", but Cairn supports only " + series + ".x");
    }
  }

  @Test
  void namesAllWhenItCannotTell() {
    assertThat(Libraries.explain(new NoSuchFieldError("size")))
        .hasMessageContaining("rocksdbjni ")
        .hasMessageContaining("guava ")
        .message()
        .doesNotContain("${");
  }

  /** Generated classes call methods that an older runtime lacks. */
  @Test
  void namesTheLibraryUnderAClassOfOurs() {
    assertThat(
            Libraries.explain(
                new NoSuchMethodError(
                    "'com.google.protobuf.Internal$IntList io.cairn.v1.Limits.emptyIntList()'")))
        .hasMessageContaining("use protobuf-java ")
        .message()
        .doesNotContain("guava");
  }

  @Test
  void tellsWhyAClassDidNotBegin() {
    assertThat(
            Libraries.explain(
                new ExceptionInInitializerError(new IllegalStateException("too old"))))
        .hasMessageEndingWith("(java.lang.IllegalStateException: too old).");
  }
}
