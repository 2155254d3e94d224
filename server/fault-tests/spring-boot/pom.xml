<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <!-- A build of its own that has Cairn's as a module: it makes one program with each version of Spring Boot, which then
       chooses the versions of all libraries that it knows, Cairn's among them, as in a user's program. -->
  <groupId>io.cairn.program</groupId>
  <artifactId>spring-boot</artifactId>
  <version>0.8.0</version>
  <packaging>pom</packaging>
  <name>Cairn in Spring Boot</name>

  <modules>
    <module>../../..</module>
    <module>boot-4.2</module>
    <module>boot-4.1</module>
    <module>boot-3.5</module>
  </modules>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <cairn.version>0.8.0</cairn.version>
    <!-- Each module has its own. -->
    <spring-boot.version>4.2.1</spring-boot.version>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-dependencies</artifactId><version>${spring-boot.version}</version><type>pom</type><scope>import</scope></dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <pluginManagement>
      <plugins>
        <plugin><artifactId>maven-compiler-plugin</artifactId><version>3.16.0</version></plugin>
        <plugin><artifactId>maven-resources-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin><artifactId>maven-surefire-plugin</artifactId><version>3.7.0</version></plugin>
        <plugin><artifactId>maven-jar-plugin</artifactId><version>3.5.1</version></plugin>
        <plugin>
          <groupId>org.springframework.boot</groupId>
          <artifactId>spring-boot-maven-plugin</artifactId>
          <version>${spring-boot.version}</version>
          <configuration><mainClass>io.cairn.program.Program</mainClass></configuration>
          <executions>
            <execution><goals><goal>repackage</goal></goals></execution>
          </executions>
        </plugin>
      </plugins>
    </pluginManagement>
  </build>
</project>
