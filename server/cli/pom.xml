<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.cairn</groupId>
    <artifactId>cairn-server</artifactId>
    <version>0.8.0</version>
  </parent>
  <artifactId>cairn-server-cli</artifactId>
  <name>Cairn command line</name>

  <properties>
    <cairn.module>io.cairn.cli</cairn.module>
    <cairn.internal>true</cairn.internal>
    <tests.forks>2</tests.forks>
    <tests.programs.forks>0.5C</tests.programs.forks>
  </properties>

  <dependencies>
    <!-- First on the class path: its classes are too old for an AOT cache, so each command looks them up in the jars. -->
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId></dependency>
    <dependency><groupId>io.cairn</groupId><artifactId>cairn-server-client</artifactId></dependency>
    <dependency><groupId>io.cairn</groupId><artifactId>cairn-server-node</artifactId></dependency>
    <dependency><groupId>io.cairn</groupId><artifactId>cairn-server-rig</artifactId></dependency>
    <dependency><groupId>io.cairn</groupId><artifactId>cairn-server-backup</artifactId></dependency>
    <dependency><groupId>com.google.code.gson</groupId><artifactId>gson</artifactId></dependency>
    <dependency><groupId>org.apache.commons</groupId><artifactId>commons-csv</artifactId></dependency>
    <dependency><groupId>commons-io</groupId><artifactId>commons-io</artifactId></dependency>
    <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java-util</artifactId></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>jul-to-slf4j</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>io.cairn</groupId><artifactId>cairn-replication-core</artifactId><scope>test</scope><type>test-jar</type></dependency>
    <dependency><groupId>io.cairn</groupId><artifactId>cairn-server-backup</artifactId><scope>test</scope><type>test-jar</type><version>${project.version}</version></dependency>
    <dependency><groupId>io.cairn</groupId><artifactId>cairn-server-node</artifactId><scope>test</scope><type>test-jar</type><version>${project.version}</version></dependency>
    <dependency><groupId>io.cairn</groupId><artifactId>cairn-test</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.cairn</groupId><artifactId>cairn-test-defaults</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>test</scope></dependency>
    <dependency><groupId>net.jqwik</groupId><artifactId>jqwik</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.code-intelligence</groupId><artifactId>jazzer</artifactId><version>0.30.0</version><scope>test</scope></dependency>
    <!-- Adds nothing to the class path. It makes Maven build the starter first, whose jar goes into maven/. -->
    <dependency><groupId>io.cairn</groupId><artifactId>cairn-spring-boot-starter</artifactId><version>${project.version}</version><type>pom</type><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive>
            <manifest>
              <addClasspath>true</addClasspath>
              <mainClass>io.cairn.cli.Main</mainClass>
              <addDefaultImplementationEntries>true</addDefaultImplementationEntries>
            </manifest>
            <!-- What jvm.flags says, for `java -jar lib/cairn.jar`. -->
            <manifestEntries>
              <Add-Exports>java.base/jdk.internal.ref java.base/jdk.internal.util java.base/sun.nio.ch</Add-Exports>
              <Add-Opens>java.base/java.lang java.base/java.lang.reflect java.base/java.io java.base/java.util java.base/java.nio java.base/sun.nio.ch</Add-Opens>
              <Enable-Native-Access>ALL-UNNAMED</Enable-Native-Access>
            </manifestEntries>
          </archive>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-clean-plugin</artifactId>
        <executions>
          <!-- The application folder is made anew: no jar of an earlier build, no AOT cache or SBOM of one. -->
          <execution>
            <id>old-application-folder</id>
            <phase>prepare-package</phase>
            <goals><goal>clean</goal></goals>
            <configuration>
              <excludeDefaultDirectories>true</excludeDefaultDirectories>
              <filesets>
                <fileset><directory>${project.build.directory}/cairn</directory></fileset>
                <fileset><directory>${project.build.directory}</directory><includes><include>cairn-sbom.*</include></includes></fileset>
              </filesets>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- Fails unless each library offers one of the accepted licences: see docs/internals/releasing.md. -->
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>license-maven-plugin</artifactId>
        <version>2.11.1</version>
        <executions>
          <execution>
            <id>third-party-notices</id>
            <phase>prepare-package</phase>
            <goals><goal>add-third-party</goal></goals>
            <configuration>
              <fileTemplate>${project.basedir}/src/main/assembly/third-party-notices.ftl</fileTemplate>
              <outputDirectory>${project.build.directory}/notices</outputDirectory>
              <thirdPartyFilename>THIRD-PARTY-NOTICES.txt</thirdPartyFilename>
              <force>true</force>
              <includedScopes>compile,runtime</includedScopes>
              <excludedGroups>io\.cairn</excludedGroups>
              <failOnMissing>true</failOnMissing>
              <failOnBlacklist>true</failOnBlacklist>
              <includedLicenses>Apache-2.0|BSD-2-Clause|BSD-3-Clause|EPL-2.0|MIT|MIT-0</includedLicenses>
              <licenseMerges>
                <licenseMerge>Apache-2.0|Apache 2.0|Apache License 2.0|Apache License, Version 2.0|The Apache License, Version 2.0|The Apache Software License, Version 2.0|The Apache Software License, version 2.0</licenseMerge>
                <licenseMerge>MIT|MIT License|MIT license</licenseMerge>
              </licenseMerges>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-antrun-plugin</artifactId>
        <version>3.2.0</version>
        <executions>
          <!-- The published modules as a file-based Maven repository. BomTest checks the list. -->
          <execution>
            <id>maven-repository</id>
            <phase>prepare-package</phase>
            <goals><goal>run</goal></goals>
            <configuration>
              <target>
                <property name="repository" location="${project.build.directory}/maven"/>
                <macrodef name="publish">
                  <attribute name="module"/>
                  <attribute name="artifact"/>
                  <sequential>
                    <copy file="../../@{module}/pom.xml" tofile="${repository}/io/cairn/@{artifact}/${project.version}/@{artifact}-${project.version}.pom"/>
                    <copy todir="${repository}/io/cairn/@{artifact}/${project.version}" flatten="true">
                      <fileset dir="../../@{module}" includes="target/@{artifact}-${project.version}.jar"/>
                    </copy>
                  </sequential>
                </macrodef>
                <delete dir="${repository}"/>
                <publish module="." artifact="cairn-parent"/>
                <publish module="replication" artifact="cairn-replication"/>
                <publish module="replication/core" artifact="cairn-replication-core"/>
                <publish module="replication/files" artifact="cairn-files"/>
                <publish module="replication/journal" artifact="cairn-replication-journal"/>
                <publish module="replication/metadata" artifact="cairn-replication-metadata"/>
                <publish module="server" artifact="cairn-server"/>
                <publish module="server/api" artifact="cairn-server-api"/>
                <publish module="server/bom" artifact="cairn-bom"/>
                <publish module="server/clients/java" artifact="cairn-server-client"/>
                <publish module="server/node" artifact="cairn-server-node"/>
                <publish module="server/local-cluster" artifact="cairn-server-rig"/>
                <publish module="server/spring-boot-starter" artifact="cairn-spring-boot-starter"/>
                <publish module="server/test" artifact="cairn-test"/>
                <publish module="storage-engine" artifact="cairn-storage-engine"/>
                <checksum algorithm="SHA-1" fileext=".sha1"><fileset dir="${repository}"/></checksum>
              </target>
            </configuration>
          </execution>
          <!-- The wheel and the npm tarball, and meanwhile the Javadoc of the supported classes. -->
          <execution>
            <id>client-packages</id>
            <phase>prepare-package</phase>
            <goals><goal>run</goal></goals>
            <configuration>
              <target>
                <delete dir="${project.build.directory}/clients"/>
                <delete dir="${project.build.directory}/javadoc"/>
                <parallel>
                  <exec executable="${java.home}/bin/java" failonerror="true">
                    <arg file="../clients/tools/Packages.java"/>
                    <arg file="../clients"/>
                    <arg file="${project.build.directory}/clients"/>
                  </exec>
                  <!-- Spring is not on this class path, so the log lists its types as missing. The compiler checks the comments. -->
                  <apply executable="${java.home}/bin/javadoc" dir=".." relative="true" parallel="true" failonerror="true" output="${project.build.directory}/javadoc.log">
                    <env key="CLASSPATH" value="${toString:maven.test.classpath}"/>
                    <arg line="-J-XX:+UseSerialGC -J-XX:TieredStopAtLevel=1 -locale en_US -encoding UTF-8 -Xdoclint:none --ignore-source-errors"/>
                    <arg line="-quiet -public -notimestamp -nohelp -notree --no-fonts -windowtitle Cairn -doctitle 'Cairn ${project.version}'"/>
                    <arg value="-d"/>
                    <arg file="${project.build.directory}/javadoc"/>
                    <fileset dir="..">
                      <include name="clients/java/src/main/java/io/cairn/client/*.java"/>
                      <include name="spring-boot-starter/src/main/java/io/cairn/spring/*.java"/>
                      <include name="test/src/main/java/io/cairn/test/*.java"/>
                      <include name="api/src/main/java/io/cairn/api/Failure.java"/>
                      <include name="node/src/main/java/io/cairn/node/CairnMember.java"/>
                      <include name="node/src/main/java/io/cairn/node/config/ConfigException.java"/>
                      <include name="node/src/main/java/io/cairn/node/data/NodeStartException.java"/>
                      <not><containsregexp expression="^(/\*| )\*.*\bInternal:"/></not>
                    </fileset>
                  </apply>
                </parallel>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-assembly-plugin</artifactId>
        <configuration>
          <appendAssemblyId>false</appendAssemblyId>
          <attach>false</attach>
          <tarLongFileMode>posix</tarLongFileMode>
          <delimiters><delimiter>@</delimiter></delimiters>
        </configuration>
        <executions>
          <execution>
            <id>application-folder</id>
            <phase>package</phase>
            <goals><goal>single</goal></goals>
            <configuration>
              <finalName>cairn</finalName>
              <descriptors><descriptor>src/main/assembly/folder.xml</descriptor></descriptors>
            </configuration>
          </execution>
          <execution>
            <id>application-archive</id>
            <phase>package</phase>
            <goals><goal>single</goal></goals>
            <configuration>
              <finalName>cairn-${project.version}</finalName>
              <descriptors><descriptor>src/main/assembly/archive.xml</descriptor></descriptors>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- The tests *IT start dozens of processes of the application. With the AOT cache they start fast. -->
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>aot-cache</id>
            <phase>pre-integration-test</phase>
            <goals><goal>exec</goal></goals>
            <configuration>
              <skip>${tests.programs.skip}</skip>
              <executable>${project.build.directory}/cairn/bin/cairn</executable>
              <arguments><argument>version</argument></arguments>
              <environmentVariables><CAIRN_CDS>wait</CAIRN_CDS></environmentVariables>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin><artifactId>maven-failsafe-plugin</artifactId></plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- cairn-VERSION-linux-x64.tar.gz: the application with a Java runtime, and only this platform's native libraries. -->
      <id>release</id>
      <properties>
        <runtime.platform>linux-x64</runtime.platform>
        <runtime.modules>java.se,jdk.httpserver,jdk.jfr,jdk.localedata,jdk.management,jdk.management.agent,jdk.naming.dns,jdk.net,jdk.unsupported,jdk.zipfs</runtime.modules>
      </properties>
      <build>
        <plugins>
          <plugin>
            <!-- target/cairn-sbom.json: everything that the distribution holds, with eight digests of each file. -->
            <groupId>org.cyclonedx</groupId>
            <artifactId>cyclonedx-maven-plugin</artifactId>
            <configuration><skipNotDeployed>false</skipNotDeployed></configuration>
            <executions>
              <execution><phase>prepare-package</phase><goals><goal>makeBom</goal></goals></execution>
            </executions>
          </plugin>
          <plugin>
            <artifactId>maven-antrun-plugin</artifactId>
            <executions>
              <execution>
                <id>java-runtime</id>
                <phase>prepare-package</phase>
                <goals><goal>run</goal></goals>
                <configuration>
                  <target>
                    <delete dir="${project.build.directory}/runtime"/>
                    <exec executable="${java.home}/bin/jlink" failonerror="true">
                      <arg line="--add-modules ${runtime.modules} --strip-debug --no-man-pages --no-header-files --compress=zip-6"/>
                      <arg value="--output"/>
                      <arg file="${project.build.directory}/runtime"/>
                    </exec>
                    <!-- Java starts faster with its own classes as shared data. -->
                    <exec executable="${project.build.directory}/runtime/bin/java" failonerror="true"><arg value="-Xshare:dump"/></exec>
                  </target>
                </configuration>
              </execution>
              <!-- In a later phase than the application folder, which it copies. -->
              <execution>
                <id>platform-libraries</id>
                <phase>verify</phase>
                <goals><goal>run</goal></goals>
                <configuration>
                  <target>
                    <property name="lib" location="${project.build.directory}/platform-lib"/>
                    <delete dir="${lib}"/>
                    <copy todir="${lib}"><fileset dir="${project.build.directory}/cairn/lib" excludes="cds/**"/></copy>
                    <exec executable="sh" failonerror="true"><arg file="${lib}/trim-natives"/><arg value="x86_64"/></exec>
                  </target>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <artifactId>maven-assembly-plugin</artifactId>
            <executions>
              <execution>
                <id>application-archive-with-java</id>
                <phase>verify</phase>
                <goals><goal>single</goal></goals>
                <configuration>
                  <finalName>cairn-${project.version}-${runtime.platform}</finalName>
                  <descriptors><descriptor>src/main/assembly/archive-with-java.xml</descriptor></descriptors>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
