<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.cairn.compare</groupId>
    <artifactId>compare</artifactId>
    <version>0.8.0</version>
  </parent>
  <artifactId>compare-harness</artifactId>
  <name>Cairn compared: the load, the rounds, the report</name>

  <dependencies>
    <dependency>
      <!-- Only for the package io.cairn.rig.load. A peer's client must not get Cairn's libraries. -->
      <groupId>io.cairn</groupId><artifactId>cairn-server-rig</artifactId><version>0.8.0</version>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>io.cairn</groupId><artifactId>cairn-timing</artifactId><version>0.8.0</version></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId><version>${picocli.version}</version><optional>true</optional></dependency>
    <dependency><groupId>org.hdrhistogram</groupId><artifactId>HdrHistogram</artifactId></dependency>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId></dependency>
  </dependencies>
</project>
