<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <!-- A build of its own that has Cairn's as a module, not the other way round: what the peers' clients bring along
       is neither in Cairn's tests nor in its list of parts, and Cairn's own versions do not reach the peers' clients. -->
  <groupId>io.cairn.compare</groupId>
  <artifactId>compare</artifactId>
  <version>0.8.0</version>
  <packaging>pom</packaging>
  <name>Cairn compared</name>
  <description>Cairn, etcd and Redis at the same work</description>

  <modules>
    <module>../..</module>
    <module>harness</module>
    <module>cairn</module>
    <module>etcd</module>
    <module>redis</module>
    <module>embedded</module>
    <module>spring</module>
  </modules>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <jetcd.version>0.8.7</jetcd.version>
    <lettuce.version>7.9.0.RELEASE</lettuce.version>
    <lettuce.netty.version>4.2.22.Final</lettuce.netty.version>
    <jedis.version>8.0.2</jedis.version>
    <spring-boot.version>4.2.1</spring-boot.version>
    <spring-session.version>4.2.0</spring-session.version>
    <hdrhistogram.version>2.2.2</hdrhistogram.version>
    <picocli.version>4.7.7</picocli.version>
    <jspecify.version>1.0.1</jspecify.version>
    <slf4j.version>2.0.20</slf4j.version>
    <errorprone.version>2.54.0</errorprone.version>
    <nullaway.version>0.14.4</nullaway.version>
    <junit.version>5.14.4</junit.version>
    <assertj.version>3.27.7</assertj.version>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency><groupId>io.cairn.compare</groupId><artifactId>compare-harness</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.cairn</groupId><artifactId>cairn-server-client</artifactId><version>0.8.0</version></dependency>
      <dependency><groupId>io.etcd</groupId><artifactId>jetcd-core</artifactId><version>${jetcd.version}</version></dependency>
      <dependency><groupId>io.lettuce</groupId><artifactId>lettuce-core</artifactId><version>${lettuce.version}</version></dependency>
      <dependency><groupId>org.hdrhistogram</groupId><artifactId>HdrHistogram</artifactId><version>${hdrhistogram.version}</version></dependency>
      <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId><version>${jspecify.version}</version></dependency>
      <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-nop</artifactId><version>${slf4j.version}</version></dependency>
      <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><version>${junit.version}</version><scope>test</scope></dependency>
      <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><version>${assertj.version}</version><scope>test</scope></dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <plugins>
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
            <!-- Not classfile: old jars refer to annotations that they do not bring along. -->
            <arg>-Xlint:all,-processing,-serial,-options,-classfile</arg>
            <arg>-Xplugin:ErrorProne -Xep:NullAway:ERROR -Xep:MissingSummary:OFF -Xep:IfChainToSwitch:OFF -Xep:ArrayRecordComponent:OFF -XepOpt:NullAway:AnnotatedPackages=io.cairn -XepOpt:NullAway:HandleTestAssertionLibraries=true</arg>
          </compilerArgs>
          <annotationProcessorPaths>
            <path><groupId>com.google.errorprone</groupId><artifactId>error_prone_core</artifactId><version>${errorprone.version}</version></path>
            <path><groupId>com.uber.nullaway</groupId><artifactId>nullaway</artifactId><version>${nullaway.version}</version></path>
          </annotationProcessorPaths>
        </configuration>
      </plugin>
      <plugin><artifactId>maven-resources-plugin</artifactId><version>3.5.0</version></plugin>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <version>3.7.0</version>
        <configuration>
          <!-- -DskipTests is for Cairn's; these take a second. -->
          <skipTests>false</skipTests>
          <failIfNoTests>false</failIfNoTests>
          <properties>
            <!-- A test that hangs fails. -->
            <configurationParameters>
junit.jupiter.execution.timeout.default = 1 m
junit.jupiter.execution.timeout.thread.mode.default = SEPARATE_THREAD
            </configurationParameters>
          </properties>
        </configuration>
      </plugin>
      <plugin><artifactId>maven-jar-plugin</artifactId><version>3.5.1</version></plugin>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <version>3.11.0</version>
        <executions>
          <execution>
            <!-- Each client runs with its own libraries only; `run` reads them from this file. -->
            <phase>package</phase>
            <goals><goal>build-classpath</goal></goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <outputFile>${project.build.directory}/classpath</outputFile>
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
    </plugins>
  </build>
</project>
