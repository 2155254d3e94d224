package io.cairn.cli;

import static com.tngtech.archunit.core.domain.JavaCall.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackages;
import static com.tngtech.archunit.core.domain.properties.HasName.AndFullName.Predicates.fullNameMatching;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.AccessTarget;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.library.dependencies.SlicesRuleDefinition;
import io.cairn.node.CairnNode;
import io.cairn.replication.journal.ChronicleLog;
import io.cairn.replication.metadata.RatisMetadata;
import io.cairn.storage.engine.RocksDbStore;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that only one module calls each big library, and that none uses the common pool. Maven
 * cannot enforce this, because the node and the command also see the libraries of their
 * dependencies. This module depends on all others that are shipped.
 */
@Tag("slow")
class LibraryWallsTest {

  /** All classes that are shipped. Reading them takes seconds. */
  private static final JavaClasses PRODUCT =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .withImportOption(location -> !location.contains("-tests.jar"))
          .withImportOption(location -> !location.contains("/testdefaults/"))
          .importPackages("io.cairn");

  @Test
  void allModulesAreLookedAt() {
    assertThat(PRODUCT)
        .extracting(found -> found.getName())
        .contains(
            Main.class.getName(),
            CairnNode.class.getName(),
            ChronicleLog.class.getName(),
            RatisMetadata.class.getName(),
            RocksDbStore.class.getName());
  }

  @Test
  void onlyTheStoreCallsRocksDb() {
    onlyIn("io.cairn.storage..", "org.rocksdb..").check(PRODUCT);
  }

  @Test
  void eachLayerOfTheStoreUsesOnlyThoseBelowIt() {
    List<String> layers =
        Stream.of(
                "",
                ".format",
                ".db",
                ".cache",
                ".table",
                ".hint",
                ".read",
                ".compaction",
                ".engine")
            .map("io.cairn.storage"::concat)
            .toList();
    assertThat(PRODUCT.that(resideInAPackage("io.cairn.storage..")))
        .extracting(JavaClass::getPackageName)
        .hasSameElementsAs(layers);
    for (int layer = 0; layer < layers.size(); layer++) {
      String[] allowed = layers.subList(0, layer + 1).toArray(String[]::new);
      noClasses()
          .that()
          .resideInAPackage(layers.get(layer))
          .should()
          .dependOnClassesThat(
              resideInAPackage("io.cairn.storage..").and(resideOutsideOfPackages(allowed)))
          .check(PRODUCT);
    }
  }

  @Test
  void otherModulesUseOnlyTheInterfaceAndTheEntryPointOfTheStore() {
    noClasses()
        .that()
        .resideOutsideOfPackage("io.cairn.storage..")
        .should()
        .dependOnClassesThat(
            resideInAPackage("io.cairn.storage..")
                .and(resideOutsideOfPackages("io.cairn.storage", "io.cairn.storage.engine")))
        .check(PRODUCT);
  }

  @Test
  void theInterfaceOfTheStoreKnowsNoRocksDb() {
    noClasses()
        .that()
        .resideInAPackage("io.cairn.storage")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("org.rocksdb..")
        .check(PRODUCT);
  }

  @Test
  void onlyTheJournalCallsChronicle() {
    onlyIn("io.cairn.replication.journal..", "net.openhft..").check(PRODUCT);
  }

  @Test
  void onlyTheMetadataCallsRatis() {
    onlyIn("io.cairn.replication.metadata..", "org.apache.ratis..").check(PRODUCT);
  }

  @Test
  void onlyTheLoadDriverCallsHdrHistogram() {
    onlyIn("io.cairn.rig.load..", "org.HdrHistogram..").check(PRODUCT);
  }

  /** The clients of other systems run these loops. */
  @Test
  void theLoadLoopsNeedNoLibraryOfCairn() {
    noClasses()
        .that()
        .resideInAPackage("io.cairn.rig.load")
        .should()
        .dependOnClassesThat()
        .resideOutsideOfPackages(
            "io.cairn.rig.load", "java..", "org.HdrHistogram", "org.jspecify..", "")
        .check(PRODUCT);
  }

  /** The demo adds variables to the rig's command, and the other two start no node. */
  @Test
  void onlyTheRigStartsProcesses() {
    noClasses()
        .that()
        .resideOutsideOfPackage("io.cairn.rig")
        .and()
        .haveNameNotMatching(".*[.](DemoNodes|LockedProcess|StartCommand)")
        .should()
        .dependOnClassesThat()
        .areAssignableTo(ProcessBuilder.class)
        .check(PRODUCT);
  }

  @Test
  void threadsLieBelowTheShardsAndChoresAboveThem() {
    ofTheNodeUsesOnly("thread");
    ofTheNodeUsesOnly("trace", "metrics", "flow", "config");
    ofTheNodeUsesOnly("flow", "config");
    ofTheNodeUsesOnly("shard", "thread", "trace", "metrics", "flow", "data", "config");
    ofTheNodeUsesOnly("upkeep", "shard", "thread", "flow", "data", "config");
  }

  private static void ofTheNodeUsesOnly(String part, String... lower) {
    String[] allowed =
        Stream.concat(Stream.of(part), Stream.of(lower))
            .map("io.cairn.node."::concat)
            .toArray(String[]::new);
    noClasses()
        .that()
        .resideInAPackage(allowed[0])
        .should()
        .dependOnClassesThat(
            resideInAPackage("io.cairn.node..").and(resideOutsideOfPackages(allowed)))
        .check(PRODUCT);
  }

  @Test
  void onlyTheFilesOfBackupsCallTheAwsSdkAndLz4() {
    onlyIn("io.cairn.backup.files..", "software.amazon..").check(PRODUCT);
    onlyIn("io.cairn.backup.files..", "org.apache.hc..").check(PRODUCT);
    onlyIn("io.cairn.backup.files..", "net.jpountz..").check(PRODUCT);
  }

  @Test
  void oneClassListsBeginsAndDeletesTheRunsOfBackups() {
    noClasses()
        .that()
        .resideOutsideOfPackage("io.cairn.backup.files")
        .and()
        .doNotHaveSimpleName("BackupDirectory")
        .should()
        .accessTargetWhere(
            JavaAccess.Predicates.target(
                fullNameMatching(
                    "io.cairn.backup.files.(Run.(list|delete)|RunWriter.(begin|after)"
                        + "|RunReader.<init>|\\w*Target.(create|read|list|delete))\\(.*")))
        .check(PRODUCT);
  }

  @Test
  void backupsReadOnlyTheClockOfTheirDirectory() {
    noClasses()
        .that()
        .resideInAnyPackage("io.cairn.backup", "io.cairn.backup.files")
        .should()
        .callMethod(System.class, "currentTimeMillis")
        .check(PRODUCT);
  }

  /** The native library and the tools' scratch files lie outside the data directory. */
  @Test
  void aNodeChangesFilesOnlyThroughTheSeam() {
    noClasses()
        .that()
        .resideInAnyPackage(
            "io.cairn.storage..",
            "io.cairn.replication..",
            "io.cairn.node..",
            "io.cairn.backup.stopped..",
            "io.cairn.backup.legacy..")
        .and()
        .doNotHaveSimpleName("NativeLibrary")
        .should()
        .callCodeUnitWhere(
            target(
                DescribedPredicate.<AccessTarget>describe(
                    "it changes files",
                    target ->
                        target
                            .getFullName()
                            .matches(
                                "java.nio.(channels.FileChannel.open|file.Files.(move|copy|delete|write"
                                    + "|create(?!TempDirectory)|new(Output|BufferedWriter|ByteChannel))).*"
                                    + "|java.io.(RandomAccessFile|FileOutputStream|FileWriter).*|.*MoreFiles.delete.*"))))
        .check(PRODUCT);
  }

  @Test
  void theClientUsesOnlyKeysAndPositionsOfTheCore() {
    noClasses()
        .that()
        .resideInAnyPackage("io.cairn.client..", "io.cairn.api..")
        .should()
        .dependOnClassesThat(
            resideInAPackage("io.cairn.replication..")
                .and(resideOutsideOfPackages("..core.position..", "..core.record")))
        .check(PRODUCT);
  }

  @Test
  void thePartsOfTheNodeHaveNoCycles() {
    SlicesRuleDefinition.slices()
        .matching("io.cairn.node.(*)..")
        .should()
        .beFreeOfCycles()
        .check(PRODUCT);
  }

  @Test
  void thePartsOfTheKeyValueServiceHaveNoCycles() {
    SlicesRuleDefinition.slices()
        .matching("io.cairn.node.kv.(*)..")
        .should()
        .beFreeOfCycles()
        .check(PRODUCT);
  }

  /** Newer generated classes do not run with an older protobuf-java. */
  @Test
  void generatedClassesAskForNoVersionOfProtobuf() {
    noClasses()
        .should()
        .dependOnClassesThat()
        .haveFullyQualifiedName("com.google.protobuf.RuntimeVersion")
        .check(PRODUCT);
  }

  private static ArchRule onlyIn(String home, String library) {
    return noClasses()
        .that()
        .resideOutsideOfPackage(home)
        .should()
        .dependOnClassesThat()
        .resideInAPackage(library);
  }

  /**
   * Cairn must not use the JVM's common pool. With two processors the pool has one thread. Java 25
   * also uses it for "async" steps of futures, and Ratis appends to its log there. Connections were
   * once closed on it, which took three seconds each, so a new cluster never agreed on anything.
   */
  @Test
  void nothingRunsInTheCommonPool() {
    noClasses().should().callMethodWhere(target(runsInTheCommonPool())).check(PRODUCT);
  }

  private static DescribedPredicate<AccessTarget> runsInTheCommonPool() {
    return DescribedPredicate.describe(
        "it runs in the common pool",
        target -> {
          JavaClass owner = target.getOwner();
          if (owner.isAssignableTo(Collection.class)) {
            return target.getName().equals("parallelStream");
          }
          if (owner.isEquivalentTo(ForkJoinPool.class)) {
            return target.getName().equals("commonPool");
          }
          return owner.isAssignableTo(CompletableFuture.class)
              && target.getName().endsWith("Async")
              && target instanceof AccessTarget.CodeUnitCallTarget call
              && !takesAnExecutor(call.getRawParameterTypes());
        });
  }

  private static boolean takesAnExecutor(List<JavaClass> parameters) {
    return parameters.stream().anyMatch(parameter -> parameter.isEquivalentTo(Executor.class));
  }
}
