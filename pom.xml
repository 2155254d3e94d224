<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd" child.project.url.inherit.append.path="false">
  <modelVersion>4.0.0</modelVersion>

  <groupId>io.cairn</groupId>
  <artifactId>cairn-parent</artifactId>
  <version>0.8.0</version>
  <packaging>pom</packaging>
  <name>Cairn</name>
  <description>A durable, replicated key-value store</description>
  <url>https://example.org/cairn</url>
  <licenses>
    <license><name>MIT</name><url>https://opensource.org/license/mit</url></license>
  </licenses>
  <developers>
    <developer><name>The Cairn authors</name><organization>Cairn</organization><organizationUrl>https://example.org/cairn</organizationUrl></developer>
  </developers>
  <scm child.scm.connection.inherit.append.path="false" child.scm.url.inherit.append.path="false">
    <connection>scm:git:https://example.org/cairn.git</connection>
    <url>https://example.org/cairn</url>
  </scm>

  <modules>
    <module>storage-engine</module>
    <module>replication</module>
    <module>server</module>
    <module>benchmarks/timing</module>
    <module>benchmarks</module>
  </modules>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <skipTests>false</skipTests>
    <project.build.outputTimestamp>2026-11-24T00:00:00Z</project.build.outputTimestamp>

    <rocksdb.version>11.14.0</rocksdb.version>
    <chronicle-queue.version>2026.4</chronicle-queue.version>
    <!-- From 5.12 on, a thread of JNA keeps a closed program loaded (PackedProgramTest). -->
    <jna.version>5.11.0</jna.version>
    <ratis.version>3.3.0</ratis.version>
    <grpc.version>1.86.0</grpc.version>
    <protobuf.version>4.37.1</protobuf.version>
    <!-- Generated classes run with their own protobuf-java and newer ones, never with an older one. A program may have an
         older one than Cairn, but none that is older than gRPC's own generated classes, whose version this is. -->
    <protoc.version>3.25.9</protoc.version>
    <slf4j.version>2.0.20</slf4j.version>
    <logback.version>1.6.10</logback.version>
    <micrometer.version>1.18.1</micrometer.version>
    <picocli.version>4.7.7</picocli.version>
    <snakeyaml.version>2.7</snakeyaml.version>
    <guava.version>33.8.0-jre</guava.version>
    <hdrhistogram.version>2.2.2</hdrhistogram.version>
    <ycsb.version>0.17.0</ycsb.version>
    <jspecify.version>1.0.1</jspecify.version>
    <errorprone.version>2.54.0</errorprone.version>
    <nullaway.version>0.14.4</nullaway.version>
    <junit.version>5.14.4</junit.version>
    <jqwik.version>1.9.3</jqwik.version>
    <assertj.version>3.27.7</assertj.version>
    <awaitility.version>4.4.1</awaitility.version>
    <archunit.version>1.5.1</archunit.version>
    <jmh.version>1.37</jmh.version>

    <!-- True in the modules that no program depends on. They get no sources, Javadoc or signatures, and are not published. -->
    <cairn.internal>false</cairn.internal>
    <maven.source.skip>${cairn.internal}</maven.source.skip>
    <maven.javadoc.skip>${cairn.internal}</maven.javadoc.skip>
    <gpg.skip>${cairn.internal}</gpg.skip>
    <maven.deploy.skip>${cairn.internal}</maven.deploy.skip>

    <argLine/>
    <!-- Two processors do the tests, the collector's threads and the compiler's. The tests end before C2 pays off. -->
    <!-- With the first compiler alone the code cache has 48 MB, and a JVM that runs many test classes fills that. -->
    <!-- Nodes count at most 8 GiB of a disk, so that shards also move on a developer's disk that is nearly full. -->
    <tests.jvm>-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=200m -Dcairn.disk.gib=8</tests.jvm>
    <!-- Tests that one Java process runs at once, for each processor. At least one runs. -->
    <tests.per.processor>1</tests.per.processor>
    <tests.timeout>5 m</tests.timeout>
    <!-- Java processes that share the tests of a module, and those that share its tests *IT. 1C is one a processor. -->
    <tests.forks>1</tests.forks>
    <tests.programs.forks>1</tests.programs.forks>
    <!-- Makes each @TempDir. A module may choose MemoryFolders, unless its tests expect nodes to report no problem: a
         node warns of data in memory. -->
    <tests.folders>org.junit.jupiter.api.io.TempDirFactory$Standard</tests.folders>
    <!-- What tests print goes to target/*-reports/CLASS-output.txt. The console gets results and failures. -->
    <tests.quiet>true</tests.quiet>
    <!-- The tests *IT start what the build has made. -->
    <tests.programs.skip>true</tests.programs.skip>
    <!-- The tests with these tags run only with -Pfull, or if -Dtest names them. See docs/internals/testing.md. -->
    <tests.full.tags>cluster,slow,system</tests.full.tags>
    <excludedGroups>${tests.full.tags}</excludedGroups>
    <!-- What Chronicle Queue needs, and nothing a user has to type. -->
    <jvm.flags>--add-exports=java.base/jdk.internal.ref=ALL-UNNAMED --add-exports=java.base/jdk.internal.util=ALL-UNNAMED --add-exports=java.base/sun.nio.ch=ALL-UNNAMED --add-opens=java.base/java.lang=ALL-UNNAMED --add-opens=java.base/java.lang.reflect=ALL-UNNAMED --add-opens=java.base/java.io=ALL-UNNAMED --add-opens=java.base/java.util=ALL-UNNAMED --add-opens=java.base/java.nio=ALL-UNNAMED --add-opens=java.base/sun.nio.ch=ALL-UNNAMED --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow</jvm.flags>
    <!-- What libraries do and nobody needs. project.build.directory, because Chronicle would make a folder target in the
         temporary folder, for tests of its own. Netty's search for lost buffers takes 2 % of the processor time. -->
    <library.flags>-Dchronicle.announcer.disable=true -Dchronicle.analytics.disable=true -Dchronicle.disk.monitor.disable=true -Dproject.build.directory=/dev/null -Dio.grpc.netty.shaded.io.netty.leakDetection.level=disabled</library.flags>
    <compiler.lint>-Xlint:all,-processing,-serial,-options,-requires-automatic,-requires-transitive-automatic</compiler.lint>
    <!-- For modules of generated code: what an old protoc generates uses classes that newer versions of protobuf-java call
         deprecated. -->
    <compiler.lint.generated/>
    <!-- This flag changes nothing. -Pfull puts Error Prone here, which triples the compiler's time. -->
    <compiler.checks>-g</compiler.checks>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency><groupId>io.cairn</groupId><artifactId>cairn-storage-engine</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.cairn</groupId><artifactId>cairn-replication-core</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.cairn</groupId><artifactId>cairn-replication-journal</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.cairn</groupId><artifactId>cairn-files</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.cairn</groupId><artifactId>cairn-replication-metadata</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.cairn</groupId><artifactId>cairn-replication-simulator</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.cairn</groupId><artifactId>cairn-server-api</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.cairn</groupId><artifactId>cairn-server-client</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.cairn</groupId><artifactId>cairn-server-node</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.cairn</groupId><artifactId>cairn-server-rig</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.cairn</groupId><artifactId>cairn-server-backup</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.cairn</groupId><artifactId>cairn-server-cli</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.cairn</groupId><artifactId>cairn-test</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.cairn</groupId><artifactId>cairn-test-defaults</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.cairn</groupId><artifactId>cairn-timing</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.cairn</groupId><artifactId>cairn-replication-core</artifactId><version>${project.version}</version><type>test-jar</type></dependency>
      <dependency><groupId>org.junit</groupId><artifactId>junit-bom</artifactId><version>${junit.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-bom</artifactId><version>${protobuf.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>io.grpc</groupId><artifactId>grpc-bom</artifactId><version>${grpc.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-bom</artifactId><version>${micrometer.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-bom</artifactId><version>${slf4j.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>com.google.guava</groupId><artifactId>guava</artifactId><version>${guava.version}</version></dependency>
      <dependency><groupId>com.google.errorprone</groupId><artifactId>error_prone_annotations</artifactId><version>2.54.0</version></dependency>
      <dependency><groupId>org.ow2.asm</groupId><artifactId>asm</artifactId><version>9.11.1</version></dependency>
      <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId><version>${jspecify.version}</version></dependency>
      <dependency><groupId>org.rocksdb</groupId><artifactId>rocksdbjni</artifactId><version>${rocksdb.version}</version></dependency>
      <dependency><groupId>net.openhft</groupId><artifactId>chronicle-queue</artifactId><version>${chronicle-queue.version}</version><exclusions><exclusion><groupId>net.openhft</groupId><artifactId>chronicle-analytics</artifactId></exclusion></exclusions></dependency>
      <dependency><groupId>net.java.dev.jna</groupId><artifactId>jna</artifactId><version>${jna.version}</version></dependency>
      <dependency><groupId>net.java.dev.jna</groupId><artifactId>jna-platform</artifactId><version>${jna.version}</version></dependency>
      <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-server</artifactId><version>${ratis.version}</version></dependency>
      <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-grpc</artifactId><version>${ratis.version}</version></dependency>
      <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-client</artifactId><version>${ratis.version}</version></dependency>
      <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-metrics-default</artifactId><version>${ratis.version}</version></dependency>
      <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId><version>${picocli.version}</version></dependency>
      <dependency><groupId>org.apache.commons</groupId><artifactId>commons-csv</artifactId><version>1.14.1</version></dependency>
      <dependency><groupId>commons-io</groupId><artifactId>commons-io</artifactId><version>2.22.0</version></dependency>
      <dependency><groupId>com.google.code.gson</groupId><artifactId>gson</artifactId><version>2.15.0</version></dependency>
      <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><version>${logback.version}</version></dependency>
      <dependency><groupId>org.hdrhistogram</groupId><artifactId>HdrHistogram</artifactId><version>${hdrhistogram.version}</version></dependency>
      <!-- Jackson 1.9 serves its JSON exporters alone, which nobody calls. -->
      <dependency><groupId>site.ycsb</groupId><artifactId>core</artifactId><version>${ycsb.version}</version><exclusions><exclusion><groupId>org.codehaus.jackson</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
      <dependency><groupId>org.yaml</groupId><artifactId>snakeyaml</artifactId><version>${snakeyaml.version}</version></dependency>
      <dependency><groupId>net.jqwik</groupId><artifactId>jqwik</artifactId><version>${jqwik.version}</version></dependency>
      <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><version>${assertj.version}</version></dependency>
      <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><version>${awaitility.version}</version></dependency>
      <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><version>${archunit.version}</version></dependency>
      <dependency><groupId>org.openjdk.jmh</groupId><artifactId>jmh-core</artifactId><version>${jmh.version}</version></dependency>
      <dependency><groupId>org.openjdk.jmh</groupId><artifactId>jmh-generator-annprocess</artifactId><version>${jmh.version}</version></dependency>
      <dependency><groupId>info.picocli</groupId><artifactId>picocli-codegen</artifactId><version>${picocli.version}</version></dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <pluginManagement>
      <plugins>
        <plugin><artifactId>maven-clean-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin>
          <artifactId>maven-resources-plugin</artifactId>
          <version>3.5.0</version>
          <executions>
            <execution>
              <id>license</id>
              <phase>process-resources</phase>
              <goals><goal>copy-resources</goal></goals>
              <configuration>
                <outputDirectory>${project.build.outputDirectory}/META-INF</outputDirectory>
                <resources>
                  <resource><directory>${maven.multiModuleProjectDirectory}</directory><includes><include>LICENSE</include></includes></resource>
                </resources>
              </configuration>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <artifactId>maven-compiler-plugin</artifactId>
          <version>3.16.0</version>
          <configuration>
            <parameters>true</parameters>
            <showWarnings>true</showWarnings>
            <failOnWarning>true</failOnWarning>
            <compilerArgs>
              <arg>-XDcompilePolicy=simple</arg>
              <arg>--should-stop=ifError=FLOW</arg>
              <arg>${compiler.lint}${compiler.lint.generated}</arg>
              <!-- The checks of Javadoc, so that verify finds what would stop install. -->
              <arg>-Xdoclint:all,-missing</arg>
              <arg>${compiler.checks}</arg>
            </compilerArgs>
            <annotationProcessorPaths>
              <path><groupId>com.google.errorprone</groupId><artifactId>error_prone_core</artifactId><version>${errorprone.version}</version></path>
              <path><groupId>com.uber.nullaway</groupId><artifactId>nullaway</artifactId><version>${nullaway.version}</version></path>
            </annotationProcessorPaths>
          </configuration>
        </plugin>
        <plugin>
          <artifactId>maven-surefire-plugin</artifactId>
          <version>3.7.0</version>
          <configuration>
            <argLine>@{argLine} ${tests.jvm} ${jvm.flags} ${library.flags}</argLine>
            <forkCount>${tests.forks}</forkCount>
            <redirectTestOutputToFile>${tests.quiet}</redirectTestOutputToFile>
            <!-- Java passes arguments to processes in the locale's encoding, which it reads once, when it starts. -->
            <environmentVariables>
              <LC_ALL>C.UTF-8</LC_ALL>
              <!-- No test may use the AWS account of the developer or the machine. -->
              <AWS_EC2_METADATA_DISABLED>true</AWS_EC2_METADATA_DISABLED>
              <AWS_CONFIG_FILE>target/no-aws-config</AWS_CONFIG_FILE>
              <AWS_SHARED_CREDENTIALS_FILE>target/no-aws-credentials</AWS_SHARED_CREDENTIALS_FILE>
            </environmentVariables>
            <systemPropertyVariables><cairn.excluded.tags>${excludedGroups}</cairn.excluded.tags></systemPropertyVariables>
            <includes>
              <include>**/*Test.java</include>
              <include>**/*Properties.java</include>
            </includes>
            <properties>
              <!--
                A test that hangs fails, far beyond what the slowest takes. Only classes that ask for it run at the same
                time: those that mostly wait, for elections and timeouts. Without the limit of the pool there would be a
                further class for each one that waits, and clusters that starve each other.
              -->
              <configurationParameters>
jqwik.database = target/jqwik-database
jqwik.reporting.onlyfailures = true
junit.jupiter.execution.timeout.default = ${tests.timeout}
junit.jupiter.execution.timeout.mode = disabled_on_debug
junit.jupiter.tempdir.factory.default = ${tests.folders}
junit.jupiter.execution.parallel.enabled = true
junit.jupiter.execution.parallel.config.strategy = dynamic
junit.jupiter.execution.parallel.config.dynamic.factor = ${tests.per.processor}
junit.jupiter.execution.parallel.config.dynamic.max-pool-size-factor = 1
              </configurationParameters>
            </properties>
          </configuration>
        </plugin>
        <plugin>
          <artifactId>maven-failsafe-plugin</artifactId>
          <version>3.7.0</version>
          <configuration>
            <!-- Failsafe does not heed -DskipTests by itself any more. -->
            <skipITs>${tests.programs.skip}</skipITs>
            <forkCount>${tests.programs.forks}</forkCount>
            <redirectTestOutputToFile>${tests.quiet}</redirectTestOutputToFile>
            <argLine>@{argLine} ${tests.jvm} ${jvm.flags} ${library.flags}</argLine>
            <environmentVariables><LC_ALL>C.UTF-8</LC_ALL></environmentVariables>
            <properties>
              <configurationParameters>
junit.jupiter.execution.timeout.default = 20 m
junit.jupiter.execution.timeout.mode = disabled_on_debug
              </configurationParameters>
            </properties>
          </configuration>
          <executions>
            <execution><goals><goal>integration-test</goal><goal>verify</goal></goals></execution>
          </executions>
        </plugin>
        <plugin>
          <artifactId>maven-jar-plugin</artifactId>
          <version>3.5.1</version>
          <configuration>
            <archive>
              <manifest><addDefaultImplementationEntries>true</addDefaultImplementationEntries></manifest>
              <manifestEntries><Automatic-Module-Name>${cairn.module}</Automatic-Module-Name></manifestEntries>
            </archive>
          </configuration>
        </plugin>
        <plugin><artifactId>maven-source-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin>
          <artifactId>maven-javadoc-plugin</artifactId>
          <version>3.12.0</version>
          <configuration>
            <doclint>all,-missing</doclint>
            <quiet>true</quiet>
            <!-- A name in the manifest would otherwise make Javadoc put every library on the module path. -->
            <legacyMode>true</legacyMode>
            <detectOfflineLinks>false</detectOfflineLinks>
            <additionalJOptions>
              <additionalJOption>-J-XX:+UseSerialGC</additionalJOption>
              <additionalJOption>-J-XX:TieredStopAtLevel=1</additionalJOption>
            </additionalJOptions>
          </configuration>
        </plugin>
        <plugin><artifactId>maven-install-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin><artifactId>maven-deploy-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin><artifactId>maven-shade-plugin</artifactId><version>3.6.2</version></plugin>
        <plugin><artifactId>maven-assembly-plugin</artifactId><version>3.8.0</version></plugin>
        <plugin><artifactId>maven-dependency-plugin</artifactId><version>3.11.0</version></plugin>
        <plugin>
          <groupId>org.cyclonedx</groupId>
          <artifactId>cyclonedx-maven-plugin</artifactId>
          <version>2.9.3</version>
          <configuration>
            <projectType>application</projectType>
            <outputName>cairn-sbom</outputName>
          </configuration>
        </plugin>
        <plugin><groupId>org.codehaus.mojo</groupId><artifactId>exec-maven-plugin</artifactId><version>3.8.1</version></plugin>
        <plugin>
          <groupId>io.github.ascopes</groupId>
          <artifactId>protobuf-maven-plugin</artifactId>
          <version>5.1.14</version>
          <configuration>
            <protoc>${protoc.version}</protoc>
            <plugins>
              <plugin kind="binary-maven">
                <groupId>io.grpc</groupId>
                <artifactId>protoc-gen-grpc-java</artifactId>
                <version>${grpc.version}</version>
                <options>@generated=omit</options>
              </plugin>
            </plugins>
          </configuration>
        </plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <artifactId>maven-enforcer-plugin</artifactId>
        <version>3.8.0</version>
        <executions>
          <execution>
            <goals><goal>enforce</goal></goals>
            <configuration>
              <rules>
                <requireMavenVersion><version>[3.10,)</version></requireMavenVersion>
                <requireJavaVersion><version>[25,)</version></requireJavaVersion>
                <requireUpperBoundDeps/>
                <bannedDependencies>
                  <excludes>
                    <exclude>net.openhft:chronicle-analytics</exclude>
                    <exclude>net.jqwik:*:[1.10,)</exclude>
                  </excludes>
                </bannedDependencies>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>com.diffplug.spotless</groupId>
        <artifactId>spotless-maven-plugin</artifactId>
        <version>3.12.0</version>
        <configuration>
          <java>
            <includes><include>src/*/java/**/*.java</include></includes>
            <googleJavaFormat><version>2.0.0</version></googleJavaFormat>
          </java>
        </configuration>
        <executions>
          <execution><phase>verify</phase><goals><goal>check</goal></goals></execution>
        </executions>
      </plugin>
      <!-- Sources and Javadoc are made in the phase install, so that package and verify do not wait for them. -->
      <plugin>
        <artifactId>maven-source-plugin</artifactId>
        <executions><execution><id>sources</id><phase>install</phase><goals><goal>jar-no-fork</goal></goals></execution></executions>
      </plugin>
      <plugin>
        <artifactId>maven-javadoc-plugin</artifactId>
        <executions><execution><id>javadoc</id><phase>install</phase><goals><goal>jar</goal></goals></execution></executions>
      </plugin>
      <plugin>
        <!-- Maven's default execution would run before those two, and install the jar without them. -->
        <artifactId>maven-install-plugin</artifactId>
        <executions>
          <execution><id>default-install</id><phase>none</phase></execution>
          <execution><id>install</id><goals><goal>install</goal></goals></execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Generated classes that are compiled against protobuf 4 do not load with 3; the other way round they do. This
           holds only while such a module is built, so programs and the distribution still get the newest version. -->
      <id>generated-classes</id>
      <activation><file><exists>${basedir}/src/main/protobuf</exists></file></activation>
      <properties>
        <protobuf.version>${protoc.version}</protobuf.version>
      </properties>
    </profile>
    <profile>
      <!-- All tests, and Error Prone. Needs root and the programs that .ci/run installs. -->
      <id>full</id>
      <properties>
        <excludedGroups/>
        <tests.programs.skip>${skipTests}</tests.programs.skip>
        <compiler.checks>-Xplugin:ErrorProne -XepDisableWarningsInGeneratedCode -XepExcludedPaths:.*/target/generated.* -Xep:NullAway:ERROR -Xep:DefaultLocale:ERROR -Xep:MissingSummary:OFF -Xep:ArrayRecordComponent:OFF -XepOpt:NullAway:AnnotatedPackages=io.cairn -XepOpt:NullAway:UnannotatedSubPackages=io.cairn.v1 -XepOpt:NullAway:ExcludedFieldAnnotations=net.jqwik.api.ForAll,org.openjdk.jmh.annotations.Param,picocli.CommandLine.Option,picocli.CommandLine.Parameters,picocli.CommandLine.Mixin,picocli.CommandLine.ParentCommand,picocli.CommandLine.Spec,org.junit.jupiter.api.io.TempDir -XepOpt:NullAway:CustomInitializerAnnotations=org.openjdk.jmh.annotations.Setup -XepOpt:NullAway:HandleTestAssertionLibraries=true</compiler.checks>
      </properties>
      <build>
        <plugins>
          <plugin>
            <!-- Other flags alone do not make Maven compile again, so Error Prone would not see what is built already. -->
            <artifactId>maven-clean-plugin</artifactId>
            <executions>
              <execution>
                <id>unchecked-classes</id>
                <phase>initialize</phase>
                <goals><goal>clean</goal></goals>
                <configuration>
                  <excludeDefaultDirectories>true</excludeDefaultDirectories>
                  <filesets>
                    <fileset><directory>${project.build.outputDirectory}</directory></fileset>
                    <fileset><directory>${project.build.testOutputDirectory}</directory></fileset>
                    <fileset><directory>${project.build.directory}/generated-sources/annotations</directory></fileset>
                  </filesets>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- -Pfull,rest leaves out the tests that `./mvnw verify` runs, and those for the night. It also leaves out
           Error Prone, so that it can use the classes of that build. -->
      <id>rest</id>
      <properties>
        <excludedGroups>soak</excludedGroups>
        <compiler.checks>-g</compiler.checks>
      </properties>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-clean-plugin</artifactId>
            <executions><execution><id>unchecked-classes</id><phase>none</phase></execution></executions>
          </plugin>
          <plugin>
            <artifactId>maven-surefire-plugin</artifactId>
            <configuration>
              <groups>${tests.full.tags}</groups>
              <!-- A class may have tests in both runs. -->
              <reportsDirectory>${project.build.directory}/rest-reports</reportsDirectory>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Leaves out the application folder and its archive. -->
      <id>quick</id>
      <properties>
        <assembly.skipAssembly>true</assembly.skipAssembly>
        <maven.antrun.skip>true</maven.antrun.skip>
        <license.skipAddThirdParty>true</license.skipAddThirdParty>
      </properties>
    </profile>
    <profile>
      <!-- Tests that are named with -Dtest=... run whatever their tags are, and print on the console. -->
      <id>named-tests</id>
      <activation><property><name>test</name></property></activation>
      <properties>
        <excludedGroups/>
        <tests.quiet>false</tests.quiet>
      </properties>
    </profile>
    <profile>
      <!-- `./mvnw verify -Pcoverage` writes target/site/jacoco in each module. It slows the tests, so it is not the rule. -->
      <id>coverage</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.jacoco</groupId>
            <artifactId>jacoco-maven-plugin</artifactId>
            <version>0.8.16</version>
            <executions>
              <execution><goals><goal>prepare-agent</goal></goals></execution>
              <execution><id>report</id><phase>verify</phase><goals><goal>report</goal></goals></execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- What Maven Central wants, signed, in target/central: see docs/internals/releasing.md. -->
      <id>release</id>
      <properties>
        <altDeploymentRepository>staging::file://${maven.multiModuleProjectDirectory}/target/central</altDeploymentRepository>
      </properties>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-enforcer-plugin</artifactId>
            <executions>
              <execution>
                <id>platform</id>
                <goals><goal>enforce</goal></goals>
                <configuration>
                  <rules>
                    <requireOS>
                      <name>linux</name>
                      <arch>amd64</arch>
                      <message>The archive for linux-x64 gets the Java runtime of this machine. Make the release on Linux with an x86-64 processor.</message>
                    </requireOS>
                  </rules>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <artifactId>maven-gpg-plugin</artifactId>
            <version>3.2.8</version>
            <executions><execution><phase>install</phase><goals><goal>sign</goal></goals></execution></executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
