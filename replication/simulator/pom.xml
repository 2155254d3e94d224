<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.cairn</groupId>
    <artifactId>cairn-replication</artifactId>
    <version>0.8.0</version>
  </parent>
  <artifactId>cairn-replication-simulator</artifactId>
  <name>Cairn simulator</name>

  <properties>
    <cairn.module>io.cairn.replication.simulator</cairn.module>
    <cairn.internal>true</cairn.internal>
    <!-- The simulator never waits, so it leaves half of the processors to the modules that are built beside it. -->
    <tests.per.processor>0.5</tests.per.processor>
    <tests.timeout>15 m</tests.timeout>
    <!-- C2 that inlines little: a third less processor time than C1 alone, or than C2 as it comes. -->
    <tests.jvm>-XX:+UseSerialGC -XX:MaxInlineLevel=4 -XX:FreqInlineSize=35 -XX:InlineSmallCode=400</tests.jvm>
  </properties>

  <dependencies>
    <dependency><groupId>io.cairn</groupId><artifactId>cairn-replication-core</artifactId></dependency>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>io.cairn</groupId><artifactId>cairn-replication-core</artifactId><scope>test</scope><type>test-jar</type></dependency>
    <dependency><groupId>io.cairn</groupId><artifactId>cairn-test-defaults</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>test</scope></dependency>
    <dependency><groupId>net.jqwik</groupId><artifactId>jqwik</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>test</scope></dependency>
  </dependencies>

  <profiles>
    <profile>
      <!-- For long runs with -Dcairn.seeds=N. -->
      <id>many-seeds</id>
      <activation><property><name>cairn.seeds</name></property></activation>
      <properties>
        <tests.jvm>-XX:+UseSerialGC</tests.jvm>
        <tests.per.processor>1</tests.per.processor>
        <tests.timeout>1 d</tests.timeout>
      </properties>
    </profile>
  </profiles>
</project>
