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
  <artifactId>simulator</artifactId>
  <description>A deterministic simulator that runs the production code in one thread with virtual time</description>

  <dependencies>
    <dependency><groupId>io.selvedge</groupId><artifactId>cloud</artifactId></dependency>
    <dependency><groupId>com.networknt</groupId><artifactId>json-schema-validator</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <finalName>simulator</finalName>
    <plugins>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <executions>
          <execution>
            <id>default-compile</id>
            <configuration>
              <!-- The simulator shares some fakes with the tests of the drivers. It compiles them itself, because it is also built without tests. -->
              <compileSourceRoots>
                <root>${project.basedir}/src/main/java</root>
                <root>${project.basedir}/../../node-runtime/drivers/src/test/java</root>
              </compileSourceRoots>
              <implicit>none</implicit>
              <includes>
                <include>io/selvedge/sim/**/*.java</include>
                <include>io/selvedge/disk/InMemoryFile.java</include>
                <include>io/selvedge/disk/InMemoryFileStorage.java</include>
                <include>io/selvedge/driver/memory/MemoryPolicyTable.java</include>
                <include>io/selvedge/driver/memory/MemoryServiceTable.java</include>
                <include>io/selvedge/driver/memory/package-info.java</include>
              </includes>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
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
        <dependency><groupId>io.selvedge</groupId><artifactId>drivers</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>io.selvedge</groupId><artifactId>edge</artifactId><type>test-jar</type><scope>test</scope></dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
