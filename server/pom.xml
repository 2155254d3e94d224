<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.cairn</groupId>
    <artifactId>cairn-parent</artifactId>
    <version>0.8.0</version>
  </parent>
  <artifactId>cairn-server</artifactId>
  <packaging>pom</packaging>
  <name>Cairn server</name>
  <description>The parent of Cairn's node, client and command line</description>

  <modules>
    <module>fault-tests/test-defaults</module>
    <module>bom</module>
    <module>api</module>
    <module>spring-boot-starter</module>
    <module>clients/java</module>
    <module>node</module>
    <module>local-cluster</module>
    <module>test</module>
    <module>backup</module>
    <module>cli</module>
    <module>fault-tests</module>
  </modules>
</project>
