<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.cairn</groupId>
    <artifactId>cairn-parent</artifactId>
    <version>0.8.0</version>
  </parent>
  <artifactId>cairn-replication</artifactId>
  <packaging>pom</packaging>
  <name>Cairn replication</name>
  <description>The parent of Cairn's modules for replication</description>

  <modules>
    <module>files</module>
    <module>core</module>
    <!-- Early, so that it is done when the node's tests start their clusters. -->
    <module>simulator</module>
    <module>journal</module>
    <module>metadata</module>
  </modules>
</project>
