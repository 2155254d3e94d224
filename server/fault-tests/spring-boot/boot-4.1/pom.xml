<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.cairn.program</groupId>
    <artifactId>spring-boot</artifactId>
    <version>0.8.0</version>
  </parent>
  <artifactId>boot-4.1</artifactId>
  <name>Cairn in Spring Boot 4.1</name>

  <properties>
    <!-- The one before, which holds gRPC and protobuf-java at older versions than Cairn's. -->
    <spring-boot.version>4.1.4</spring-boot.version>
  </properties>

  <dependencies>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-actuator</artifactId></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-security</artifactId></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-webmvc</artifactId></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-session</artifactId></dependency>
    <dependency><groupId>io.cairn</groupId><artifactId>cairn-spring-boot-starter</artifactId><version>${cairn.version}</version></dependency>
    <dependency><groupId>io.cairn</groupId><artifactId>cairn-server-node</artifactId><version>${cairn.version}</version></dependency>
  </dependencies>

  <build>
    <sourceDirectory>${project.basedir}/../src/main/java</sourceDirectory>
    <resources><resource><directory>${project.basedir}/../src/main/resources</directory></resource></resources>
    <plugins>
      <plugin><groupId>org.springframework.boot</groupId><artifactId>spring-boot-maven-plugin</artifactId></plugin>
    </plugins>
  </build>
</project>
