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
  <artifactId>devtools</artifactId>
  <description>The command line of a source checkout, the benchmarks and the repository-wide tests; never shipped</description>

  <dependencies>
    <dependency><groupId>io.selvedge</groupId><artifactId>cli</artifactId></dependency>
    <dependency><groupId>io.selvedge</groupId><artifactId>lab</artifactId></dependency>
    <dependency><groupId>io.selvedge</groupId><artifactId>simulator</artifactId></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli-codegen</artifactId></dependency>
    <dependency><groupId>com.networknt</groupId><artifactId>json-schema-validator</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <finalName>devtools</finalName>
    <plugins>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <!-- The script launcher/stage copies the three jars to target/dist/dev. All libraries come from selvedge.jar's class path. -->
          <archive><manifestEntries><Class-Path>lab.jar simulator.jar</Class-Path></manifestEntries></archive>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Test code shared between modules. A build without tests omits it. -->
      <id>shared-tests</id>
      <activation><property><name>!maven.test.skip</name></property></activation>
      <dependencies>
        <dependency><groupId>io.selvedge</groupId><artifactId>edge</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>io.selvedge</groupId><artifactId>drivers</artifactId><type>test-jar</type><scope>test</scope></dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
