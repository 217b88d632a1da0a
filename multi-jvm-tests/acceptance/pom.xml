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
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>acceptance</artifactId>
  <description>Acceptance and chaos: forked nodes in network namespaces</description>

  <properties>
    <test.compilers>-XX:+TieredCompilation</test.compilers>
    <!-- Labs that run at the same time. The full level has two, which fill two cores. -->
    <lab.forks>1</lab.forks>
    <!-- The class archives to record first. The default level has none, like a first demo. -->
    <lab.archives/>
  </properties>

  <dependencies>
    <dependency><groupId>io.selvedge</groupId><artifactId>devtools</artifactId><scope>test</scope></dependency>
    <dependency>
      <!-- Only so that it is tested before: both fill two cores. -->
      <groupId>io.selvedge</groupId><artifactId>kubernetes</artifactId><version>${project.version}</version>
      <type>pom</type><scope>test</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>com.networknt</groupId><artifactId>json-schema-validator</artifactId><scope>test</scope></dependency>
    <dependency>
      <!-- Only so that it is built before: it makes the images. -->
      <groupId>io.selvedge</groupId>
      <artifactId>deploy</artifactId>
      <version>${project.version}</version>
      <type>pom</type>
      <scope>test</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>stage</id>
            <phase>pre-integration-test</phase>
            <goals><goal>exec</goal></goals>
            <configuration>
              <executable>${maven.multiModuleProjectDirectory}/selvedge</executable>
              <arguments><argument>stage</argument><argument>${project.build.directory}</argument><argument>${lab.archives}</argument></arguments>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <systemPropertyVariables>
            <!-- Nodes run from the staged jars; without that folder, from the class path. -->
            <selvedge.dist>${maven.multiModuleProjectDirectory}/target/dist</selvedge.dist>
            <!-- What is awaited takes as much longer as other laboratories take of the machine. -->
            <selvedge.lab.stretch>3</selvedge.lab.stretch>
          </systemPropertyVariables>
          <!-- What starts several nodes waits a lot, as laboratories do; simulated worlds never do. -->
          <dependenciesToScan>
            <dependency>io.selvedge:cluster-core:test-jar</dependency>
            <dependency>io.selvedge:actors:test-jar</dependency>
            <dependency>io.selvedge:cloud:test-jar</dependency>
            <dependency>io.selvedge:simulator:test-jar</dependency>
          </dependenciesToScan>
          <!-- With two forks, the simulator, which computes, starts beside labs, which mostly wait. -->
          <runOrder>reversealphabetical</runOrder>
        </configuration>
        <executions>
          <execution>
            <id>default</id>
            <configuration>
              <excludedGroups>alone</excludedGroups>
              <forkCount>${lab.forks}</forkCount>
            </configuration>
          </execution>
          <execution>
            <!-- What fills the machine by itself, and holds nodes to the clock. -->
            <id>alone</id>
            <goals><goal>integration-test</goal></goals>
            <configuration>
              <groups>alone &amp; (${test.groups})</groups>
              <forkCount>1</forkCount>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- What tests share with other modules' tests; a build without tests has none of it. -->
      <id>shared-tests</id>
      <activation><property><name>!maven.test.skip</name></property></activation>
      <dependencies>
        <dependency><groupId>io.selvedge</groupId><artifactId>cluster-core</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>io.selvedge</groupId><artifactId>actors</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>io.selvedge</groupId><artifactId>drivers</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>io.selvedge</groupId><artifactId>edge</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>io.selvedge</groupId><artifactId>cloud</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>io.selvedge</groupId><artifactId>simulator</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>io.selvedge</groupId><artifactId>postgres</artifactId><scope>test</scope></dependency>
      </dependencies>
    </profile>
    <profile>
      <!-- ./selvedge mutations [REGEX] -->
      <id>mutations</id>
      <properties><mutations>.*</mutations></properties>
      <dependencies>
        <dependency><groupId>org.junit.platform</groupId><artifactId>junit-platform-launcher</artifactId><scope>test</scope></dependency>
        <dependency><groupId>com.typesafe.akka</groupId><artifactId>akka-actor-testkit-typed_2.13</artifactId><scope>test</scope></dependency>
      </dependencies>
      <build>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>exec-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>mutations</id>
                <phase>process-test-classes</phase>
                <goals><goal>exec</goal></goals>
                <configuration>
                  <executable>${java.home}/bin/java</executable>
                  <classpathScope>test</classpathScope>
                  <arguments>
                    <argument>-cp</argument>
                    <classpath/>
                    <argument>io.selvedge.mutation.Mutations</argument>
                    <argument>${mutations}</argument>
                  </arguments>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
