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
  <artifactId>cloud</artifactId>
  <description>Components that only cloud nodes run: the authority, intent sources and the API</description>

  <dependencies>
    <dependency><groupId>io.selvedge</groupId><artifactId>edge</artifactId></dependency>
    <dependency><groupId>io.selvedge</groupId><artifactId>actors</artifactId></dependency>
    <dependency><groupId>com.typesafe.akka</groupId><artifactId>akka-http_2.13</artifactId></dependency>
    <dependency><groupId>com.lightbend.akka.management</groupId><artifactId>akka-management-cluster-bootstrap_2.13</artifactId></dependency>
    <dependency><groupId>com.lightbend.akka.discovery</groupId><artifactId>akka-discovery-kubernetes-api_2.13</artifactId></dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-databind</artifactId></dependency>
    <dependency><groupId>com.fasterxml.jackson.datatype</groupId><artifactId>jackson-datatype-jsr310</artifactId></dependency>
    <dependency><groupId>com.fasterxml.jackson.jr</groupId><artifactId>jackson-jr-objects</artifactId></dependency>
    <dependency><groupId>org.snakeyaml</groupId><artifactId>snakeyaml-engine</artifactId></dependency>
    <dependency><groupId>io.fabric8</groupId><artifactId>kubernetes-client</artifactId></dependency>
    <dependency><groupId>io.fabric8</groupId><artifactId>kubernetes-httpclient-jdk</artifactId></dependency>
    <!-- The JavaScript libraries of the web console. -->
    <dependency><groupId>org.webjars.npm</groupId><artifactId>preact</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>org.mvnpm</groupId><artifactId>htm</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>io.selvedge</groupId><artifactId>postgres</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.typesafe.akka</groupId><artifactId>akka-actor-testkit-typed_2.13</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.networknt</groupId><artifactId>json-schema-validator</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <resources>
      <resource><directory>src/main/resources</directory></resource>
      <resource>
        <directory>../../deploy/chart/operator</directory>
        <includes><include>cloud.yaml</include></includes>
        <targetPath>io/selvedge/kube/model</targetPath>
      </resource>
    </resources>
    <plugins>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive><manifest>
            <!-- The class path of a cloud node: this jar's dependencies, in the adjacent lib directory. -->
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
        <dependency><groupId>io.selvedge</groupId><artifactId>actors</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>io.selvedge</groupId><artifactId>cluster-core</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>io.selvedge</groupId><artifactId>drivers</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>io.selvedge</groupId><artifactId>edge</artifactId><type>test-jar</type><scope>test</scope></dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
