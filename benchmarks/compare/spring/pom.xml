<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.cairn.compare</groupId>
    <artifactId>compare</artifactId>
    <version>0.8.0</version>
  </parent>
  <artifactId>compare-spring</artifactId>
  <name>Cairn compared: the starter, and Spring Data Redis</name>

  <dependencies>
    <dependency><groupId>io.cairn.compare</groupId><artifactId>compare-harness</artifactId></dependency>
    <dependency><groupId>io.cairn.compare</groupId><artifactId>compare-cairn</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>io.cairn</groupId><artifactId>cairn-spring-boot-starter</artifactId><version>0.8.0</version></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-session</artifactId><version>${spring-boot.version}</version></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-autoconfigure</artifactId><version>${spring-boot.version}</version></dependency>
    <dependency><groupId>org.springframework.session</groupId><artifactId>spring-session-data-redis</artifactId><version>${spring-session.version}</version></dependency>
    <dependency><groupId>io.cairn.compare</groupId><artifactId>compare-redis</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-nop</artifactId><scope>runtime</scope></dependency>
  </dependencies>
</project>
