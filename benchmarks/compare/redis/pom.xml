<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.cairn.compare</groupId>
    <artifactId>compare</artifactId>
    <version>0.8.0</version>
  </parent>
  <artifactId>compare-redis</artifactId>
  <name>Cairn compared: Lettuce and Jedis</name>

  <dependencies>
    <dependency><groupId>io.cairn.compare</groupId><artifactId>compare-harness</artifactId></dependency>
    <dependency><groupId>io.lettuce</groupId><artifactId>lettuce-core</artifactId></dependency>
    <dependency><groupId>redis.clients</groupId><artifactId>jedis</artifactId><version>${jedis.version}</version></dependency>
    <!-- Lettuce uses epoll when it is there; Cairn's client brings it along. -->
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport-native-epoll</artifactId><version>${lettuce.netty.version}</version><classifier>linux-x86_64</classifier><scope>runtime</scope></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport-native-epoll</artifactId><version>${lettuce.netty.version}</version><classifier>linux-aarch_64</classifier><scope>runtime</scope></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-nop</artifactId><scope>runtime</scope></dependency>
  </dependencies>
</project>
