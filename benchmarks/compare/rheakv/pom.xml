<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.cairn.compare</groupId>
    <artifactId>compare</artifactId>
    <version>0.6.0</version>
  </parent>
  <artifactId>compare-rheakv</artifactId>
  <name>Cairn compared: RheaKV and its client</name>

  <dependencies>
    <dependency><groupId>io.cairn.compare</groupId><artifactId>compare-harness</artifactId></dependency>
    <dependency><groupId>com.alipay.sofa</groupId><artifactId>jraft-rheakv-core</artifactId></dependency>
    <!-- The old API of slf4j that RheaKV uses. -->
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-nop</artifactId><version>1.7.36</version><scope>runtime</scope></dependency>
  </dependencies>
</project>
