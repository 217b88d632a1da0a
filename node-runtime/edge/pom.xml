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
    <artifactId>node-runtime</artifactId>
    <version>0.1.0</version>
  </parent>
  <artifactId>edge</artifactId>
  <description>The node agent that every node runs: replication, reconciliation and diagnostics</description>

  <dependencies>
    <dependency><groupId>io.selvedge</groupId><artifactId>cluster-core</artifactId></dependency>
    <dependency><groupId>io.selvedge</groupId><artifactId>dns</artifactId></dependency>
    <dependency><groupId>io.selvedge</groupId><artifactId>drivers</artifactId></dependency>
    <dependency><groupId>io.selvedge</groupId><artifactId>jvici</artifactId></dependency>
    <dependency><groupId>com.typesafe.akka</groupId><artifactId>akka-actor-typed_2.13</artifactId></dependency>
    <dependency><groupId>com.typesafe.akka</groupId><artifactId>akka-slf4j_2.13</artifactId></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId></dependency>
    <dependency><groupId>com.fasterxml.jackson.jr</groupId><artifactId>jackson-jr-objects</artifactId></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId></dependency>
    <dependency><groupId>org.bouncycastle</groupId><artifactId>bcpkix-jdk18on</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.typesafe.akka</groupId><artifactId>akka-actor-testkit-typed_2.13</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.networknt</groupId><artifactId>json-schema-validator</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <resources>
      <resource><directory>src/main/resources</directory></resource>
      <resource><directory>src/main/filtered</directory><filtering>true</filtering></resource>
      <resource><directory>../../deploy/units</directory><targetPath>io/selvedge/process</targetPath></resource>
    </resources>
    <plugins>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive><manifest>
            <!-- The class path of an edge: this jar's dependencies, in the adjacent lib directory. -->
            <addClasspath>true</addClasspath>
            <classpathPrefix>lib/</classpathPrefix>
            <mainClass>io.selvedge.cli.node.NodeMain</mainClass>
          </manifest></archive>
        </configuration>
        <executions>
          <execution>
            <id>shared-tests</id>
            <goals><goal>test-jar</goal></goals>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Test code shared between modules. A build without tests omits it. -->
      <id>shared-tests</id>
      <activation><property><name>!maven.test.skip</name></property></activation>
      <dependencies>
        <dependency><groupId>io.selvedge</groupId><artifactId>cluster-core</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>io.selvedge</groupId><artifactId>drivers</artifactId><type>test-jar</type><scope>test</scope></dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
