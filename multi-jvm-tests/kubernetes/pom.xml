<?xml version="1.0" encoding="UTF-8"?>
<!--
  SPDX-License-Identifier: Apache-2.0
  Copyright the Selvedge authors
-->
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.selvedge</groupId>
    <artifactId>multi-jvm-tests</artifactId>
    <version>0.1.0</version>
  </parent>
  <artifactId>kubernetes</artifactId>
  <description>Tests against a real Kubernetes control plane</description>

  <dependencies>
    <dependency><groupId>io.selvedge</groupId><artifactId>lab</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.selvedge</groupId><artifactId>cli</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.selvedge</groupId><artifactId>postgres</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <!-- Creates an empty output directory, without which the compiler plugin prints a warning. -->
    <resources><resource><directory>src</directory><excludes><exclude>**</exclude></excludes></resource></resources>
  </build>

  <profiles>
    <profile>
      <!-- Test code shared between modules. A build without tests omits it. -->
      <id>shared-tests</id>
      <activation><property><name>!maven.test.skip</name></property></activation>
      <dependencies>
        <dependency><groupId>io.selvedge</groupId><artifactId>cloud</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>io.selvedge</groupId><artifactId>cluster-core</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>io.selvedge</groupId><artifactId>edge</artifactId><type>test-jar</type><scope>test</scope></dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
