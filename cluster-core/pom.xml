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
    <artifactId>selvedge</artifactId>
    <version>0.1.0</version>
  </parent>
  <artifactId>cluster-core</artifactId>
  <description>Records, gossip and the planner (without I/O), Akka cluster membership, and keys</description>

  <dependencies>
    <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-javalite</artifactId></dependency>
    <dependency><groupId>com.typesafe.akka</groupId><artifactId>akka-cluster_2.13</artifactId></dependency>
    <dependency>
      <groupId>com.typesafe.akka</groupId>
      <artifactId>akka-cluster-typed_2.13</artifactId>
      <!-- Membership needs neither library. Cloud nodes get both through Cluster Sharding. -->
      <exclusions>
        <exclusion><groupId>com.typesafe.akka</groupId><artifactId>akka-cluster-tools_2.13</artifactId></exclusion>
        <exclusion><groupId>com.typesafe.akka</groupId><artifactId>akka-distributed-data_2.13</artifactId></exclusion>
      </exclusions>
    </dependency>
    <!-- Signs and verifies 20 times faster than the JDK, and this is most of an edge's work. -->
    <dependency><groupId>org.bouncycastle</groupId><artifactId>bcprov-jdk18on</artifactId></dependency>
    <!-- Creates keys and certificates during enrollment. Edges do not need it. -->
    <dependency><groupId>org.bouncycastle</groupId><artifactId>bcpkix-jdk18on</artifactId><optional>true</optional></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>com.typesafe.akka</groupId><artifactId>akka-actor-testkit-typed_2.13</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.openjdk.jmh</groupId><artifactId>jmh-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>io.github.ascopes</groupId>
        <artifactId>protobuf-maven-plugin</artifactId>
        <configuration>
          <protoc>${protobuf.version}</protoc>
          <liteOnly>true</liteOnly>
        </configuration>
        <executions>
          <execution>
            <goals><goal>generate</goal></goals>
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
      <!-- Used by ./selvedge bench jmh. Benchmarks and JMH's generated code compile separately. -->
      <id>bench</id>
      <properties>
        <bench>.*</bench>
        <bench.edges>10000</bench.edges>
        <bench.community>100</bench.community>
        <test.classes>${project.build.directory}/bench-classes</test.classes>
      </properties>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-compiler-plugin</artifactId>
            <executions>
              <execution>
                <id>default-testCompile</id>
                <configuration>
                  <generatedTestSourcesDirectory>${project.build.directory}/bench-sources</generatedTestSourcesDirectory>
                  <annotationProcessorPaths combine.children="append">
                    <path>
                      <groupId>org.openjdk.jmh</groupId>
                      <artifactId>jmh-generator-annprocess</artifactId>
                      <version>${jmh.version}</version>
                    </path>
                  </annotationProcessorPaths>
                  <!-- Disables warnings for the code that JMH generates. -->
                  <compilerArgs combine.self="override"/>
                  <showWarnings>false</showWarnings>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>exec-maven-plugin</artifactId>
            <configuration>
              <executable>${java.home}/bin/java</executable>
              <classpathScope>test</classpathScope>
              <arguments>
                <argument>--sun-misc-unsafe-memory-access=allow</argument>
                <argument>-cp</argument>
                <classpath/>
                <argument>org.openjdk.jmh.Main</argument>
                <argument>${bench}</argument>
                <!-- The plugin would take the short form of this option for the module path. -->
                <argument>--p</argument>
                <argument>edges=${bench.edges}</argument>
                <argument>--p</argument>
                <argument>community=${bench.community}</argument>
              </arguments>
            </configuration>
            <executions>
              <execution><phase>process-test-classes</phase><goals><goal>exec</goal></goals></execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
