package io.cairn.cli;

import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Test;

class PackageCyclesTest {

  /** For example, no command depends on {@link RootCommand}, which refers to all commands. */
  @Test
  void noTwoPackagesOfTheCommandOrTheClientDependOnEachOther() {
    slices()
        .matching("io.cairn.(**)")
        .should()
        .beFreeOfCycles()
        .check(
            new ClassFileImporter()
                .withImportOption(new ImportOption.DoNotIncludeTests())
                .importPackages("io.cairn.cli", "io.cairn.client"));
  }
}
