<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.cairn</groupId>
    <artifactId>cairn-server</artifactId>
    <version>0.8.0</version>
  </parent>
  <artifactId>cairn-server-reliability</artifactId>
  <name>Cairn fault tests</name>

  <properties>
    <cairn.module>io.cairn.reliability</cairn.module>
    <cairn.internal>true</cairn.internal>
    <!-- Each test keeps two processors busy. -->
    <tests.programs.forks>0.5C</tests.programs.forks>
  </properties>

  <dependencies>
    <dependency><groupId>io.cairn</groupId><artifactId>cairn-server-client</artifactId></dependency>
    <dependency><groupId>io.cairn</groupId><artifactId>cairn-server-node</artifactId></dependency>
    <dependency><groupId>io.cairn</groupId><artifactId>cairn-server-rig</artifactId></dependency>
    <dependency><groupId>io.cairn</groupId><artifactId>cairn-timing</artifactId></dependency>
    <dependency><groupId>io.cairn</groupId><artifactId>cairn-replication-core</artifactId></dependency>
    <dependency><groupId>io.cairn</groupId><artifactId>cairn-replication-journal</artifactId></dependency>
    <dependency><groupId>io.cairn</groupId><artifactId>cairn-replication-simulator</artifactId></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId></dependency>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <!-- No class of it is called. The nodes are processes of its distribution, which is therefore built first. -->
    <dependency><groupId>io.cairn</groupId><artifactId>cairn-server-cli</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.cairn</groupId><artifactId>cairn-test-defaults</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin><artifactId>maven-failsafe-plugin</artifactId></plugin>
    </plugins>
  </build>
</project>
