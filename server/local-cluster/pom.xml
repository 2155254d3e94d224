<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.cairn</groupId>
    <artifactId>cairn-server</artifactId>
    <version>0.8.0</version>
  </parent>
  <artifactId>cairn-server-rig</artifactId>
  <name>Cairn local cluster</name>
  <description>Local nodes, and load on them</description>

  <properties>
    <cairn.module>io.cairn.rig</cairn.module>
  </properties>

  <dependencies>
    <dependency><groupId>io.cairn</groupId><artifactId>cairn-server-client</artifactId></dependency>
    <dependency><groupId>io.cairn</groupId><artifactId>cairn-server-node</artifactId></dependency>
    <dependency><groupId>org.hdrhistogram</groupId><artifactId>HdrHistogram</artifactId></dependency>
    <dependency><groupId>net.java.dev.jna</groupId><artifactId>jna</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.cairn</groupId><artifactId>cairn-test-defaults</artifactId><scope>test</scope></dependency>
    <dependency><groupId>net.jqwik</groupId><artifactId>jqwik</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>test</scope></dependency>
  </dependencies>
</project>
