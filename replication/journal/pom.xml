<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.cairn</groupId>
    <artifactId>cairn-replication</artifactId>
    <version>0.8.0</version>
  </parent>
  <artifactId>cairn-replication-journal</artifactId>
  <name>Cairn journal</name>
  <description>Cairn's write-ahead log, on Chronicle Queue</description>

  <properties>
    <cairn.module>io.cairn.replication.journal</cairn.module>
    <tests.folders>io.cairn.testdefaults.MemoryFolders</tests.folders>
  </properties>

  <dependencies>
    <dependency><groupId>io.cairn</groupId><artifactId>cairn-files</artifactId></dependency>
    <dependency><groupId>io.cairn</groupId><artifactId>cairn-replication-core</artifactId></dependency>
    <dependency><groupId>net.openhft</groupId><artifactId>chronicle-queue</artifactId></dependency>
    <!-- Chronicle's own JNA has no library for Arm Macs. Named here, so that programs get the newer one too. -->
    <dependency><groupId>net.java.dev.jna</groupId><artifactId>jna</artifactId></dependency>
    <dependency><groupId>net.java.dev.jna</groupId><artifactId>jna-platform</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>io.cairn</groupId><artifactId>cairn-replication-core</artifactId><scope>test</scope><type>test-jar</type></dependency>
    <dependency><groupId>io.cairn</groupId><artifactId>cairn-test-defaults</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>test</scope></dependency>
    <dependency><groupId>net.jqwik</groupId><artifactId>jqwik</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
  </dependencies>
</project>
