<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <!-- No parent: a program that imports this gets the versions of Cairn's own artifacts and of nothing else. -->
  <groupId>io.cairn</groupId>
  <artifactId>cairn-bom</artifactId>
  <version>0.8.0</version>
  <packaging>pom</packaging>
  <name>Cairn BOM</name>
  <description>The versions of Cairn's artifacts, which belong together</description>
  <url>https://example.org/cairn</url>
  <licenses>
    <license><name>MIT</name><url>https://opensource.org/license/mit</url></license>
  </licenses>
  <developers>
    <developer><name>The Cairn authors</name><organization>Cairn</organization><organizationUrl>https://example.org/cairn</organizationUrl></developer>
  </developers>
  <scm><connection>scm:git:https://example.org/cairn.git</connection><url>https://example.org/cairn</url></scm>

  <dependencyManagement>
    <dependencies>
      <dependency><groupId>io.cairn</groupId><artifactId>cairn-storage-engine</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.cairn</groupId><artifactId>cairn-replication-core</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.cairn</groupId><artifactId>cairn-replication-journal</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.cairn</groupId><artifactId>cairn-files</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.cairn</groupId><artifactId>cairn-replication-metadata</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.cairn</groupId><artifactId>cairn-server-api</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.cairn</groupId><artifactId>cairn-server-client</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.cairn</groupId><artifactId>cairn-server-node</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.cairn</groupId><artifactId>cairn-server-rig</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.cairn</groupId><artifactId>cairn-test</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.cairn</groupId><artifactId>cairn-spring-boot-starter</artifactId><version>${project.version}</version></dependency>
    </dependencies>
  </dependencyManagement>

  <profiles>
    <profile>
      <id>release</id>
      <properties>
        <altDeploymentRepository>staging::file://${maven.multiModuleProjectDirectory}/target/central</altDeploymentRepository>
      </properties>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-gpg-plugin</artifactId>
            <version>3.2.8</version>
            <executions><execution><phase>verify</phase><goals><goal>sign</goal></goals></execution></executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>

  <build>
    <plugins>
      <plugin><artifactId>maven-clean-plugin</artifactId><version>3.5.0</version></plugin>
      <plugin><artifactId>maven-install-plugin</artifactId><version>3.2.0</version></plugin>
      <plugin><artifactId>maven-deploy-plugin</artifactId><version>3.2.0</version></plugin>
      <!-- Only so that `spotless:apply` can be called for all modules at once; there is nothing to format here. -->
      <plugin>
        <groupId>com.diffplug.spotless</groupId>
        <artifactId>spotless-maven-plugin</artifactId>
        <version>3.12.0</version>
      </plugin>
    </plugins>
  </build>
</project>
