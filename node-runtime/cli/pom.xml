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
  <artifactId>cli</artifactId>
  <description>The shipped command line: the commands of a node plus fabric management</description>

  <dependencies>
    <dependency><groupId>io.selvedge</groupId><artifactId>cloud</artifactId></dependency>
    <dependency><groupId>io.selvedge</groupId><artifactId>postgres</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.networknt</groupId><artifactId>json-schema-validator</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.github.victools</groupId><artifactId>jsonschema-generator</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <resources>
      <resource><directory>src/main/resources</directory></resource>
      <resource><directory>../../deploy/chart</directory><targetPath>io/selvedge/cli/install/chart</targetPath></resource>
    </resources>
    <plugins>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive><manifest>
            <!-- The class path of the CLI: this jar's dependencies, in the adjacent lib directory. -->
            <addClasspath>true</addClasspath>
            <classpathPrefix>lib/</classpathPrefix>
            <mainClass>io.selvedge.cli.Selvedge</mainClass>
          </manifest></archive>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <!-- For the SBOMs of images. -->
            <id>list</id>
            <phase>package</phase>
            <goals><goal>list</goal></goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <outputFile>${project.build.directory}/libraries.txt</outputFile>
            </configuration>
          </execution>
          <execution>
            <id>stage</id>
            <phase>package</phase>
            <goals><goal>copy-dependencies</goal></goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <!-- Not in lib, because the manifest would put every class on the test class path twice. -->
              <outputDirectory>${project.build.directory}/staged</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-antrun-plugin</artifactId>
        <dependencies>
          <dependency><groupId>org.ow2.asm</groupId><artifactId>asm</artifactId><version>${asm.version}</version></dependency>
        </dependencies>
        <executions>
          <execution>
            <id>lean</id>
            <phase>package</phase>
            <goals><goal>run</goal></goals>
            <configuration>
              <target>
                <!-- Removes the jars that an earlier build staged for another version of Selvedge or of a library. -->
                <pathconvert property="staged.jars" refid="maven.runtime.classpath" pathsep=","><flattenmapper/></pathconvert>
                <delete><fileset dir="${project.build.directory}/staged" excludes="${staged.jars}"/></delete>
                <exec executable="${java.home}/bin/java" failonerror="true">
                  <arg value="-Duser.timezone=UTC"/>
                  <arg value="-XX:TieredStopAtLevel=1"/>
                  <arg value="-cp"/>
                  <arg pathref="maven.plugin.classpath"/>
                  <arg value="${project.basedir}/src/build/LeanLibraries.java"/>
                  <arg value="${project.build.directory}/staged"/>
                  <arg value="${project.basedir}/src/build/LeanLibraries.java"/>
                </exec>
                <copy file="${project.build.directory}/${project.build.finalName}.jar" todir="${project.build.directory}/staged" overwrite="true"/>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- ./selvedge fuzz [SECONDS [TARGET]] -->
      <id>fuzz</id>
      <properties><fuzz.seconds>60</fuzz.seconds><fuzz.target>.*</fuzz.target></properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>exec-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>fuzz</id>
                <phase>process-test-classes</phase>
                <goals><goal>exec</goal></goals>
                <configuration>
                  <executable>${java.home}/bin/java</executable>
                  <classpathScope>test</classpathScope>
                  <arguments>
                    <argument>-cp</argument>
                    <classpath/>
                    <argument>io.selvedge.fuzz.Fuzzing</argument>
                    <argument>${fuzz.seconds}</argument>
                    <argument>${fuzz.target}</argument>
                  </arguments>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Test code shared between modules. A build without tests omits it. -->
      <id>shared-tests</id>
      <activation><property><name>!maven.test.skip</name></property></activation>
      <dependencies>
        <dependency><groupId>io.selvedge</groupId><artifactId>actors</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>io.selvedge</groupId><artifactId>drivers</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>io.selvedge</groupId><artifactId>cluster-core</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>io.selvedge</groupId><artifactId>edge</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>io.selvedge</groupId><artifactId>cloud</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>com.code-intelligence</groupId><artifactId>jazzer</artifactId><version>${jazzer.version}</version><scope>test</scope></dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
