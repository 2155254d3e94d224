<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.cairn.compare</groupId>
    <artifactId>compare</artifactId>
    <version>0.8.0</version>
  </parent>
  <artifactId>compare-embedded</artifactId>
  <name>Cairn compared: the embedded store, and RocksDB</name>

  <dependencies>
    <dependency><groupId>io.cairn.compare</groupId><artifactId>compare-harness</artifactId></dependency>
    <dependency><groupId>io.cairn.compare</groupId><artifactId>compare-cairn</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>io.cairn</groupId><artifactId>cairn-server-node</artifactId><version>0.8.0</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-nop</artifactId><scope>runtime</scope></dependency>
  </dependencies>
</project>
