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
  <artifactId>deploy</artifactId>
  <description>Build tools for the container images and the Debian package; never shipped</description>

  <dependencies>
    <dependency>
      <groupId>com.google.cloud.tools</groupId>
      <artifactId>jib-core</artifactId>
      <version>${jib.version}</version>
    </dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-databind</artifactId></dependency>
    <dependency>
      <groupId>org.cyclonedx</groupId>
      <artifactId>cyclonedx-core-java</artifactId>
      <version>${cyclonedx.version}</version>
    </dependency>
    <dependency>
      <groupId>com.github.package-url</groupId>
      <artifactId>packageurl-java</artifactId>
      <version>${packageurl.version}</version>
    </dependency>
    <dependency>
      <groupId>org.apache.commons</groupId>
      <artifactId>commons-compress</artifactId>
      <version>${commons-compress.version}</version>
    </dependency>
  </dependencies>

  <build>
    <finalName>deploy</finalName>
    <plugins>
      <plugin>
        <!-- Jib's dependencies have conflicting versions. -->
        <artifactId>maven-enforcer-plugin</artifactId>
        <configuration><rulesToSkip>dependencyConvergence</rulesToSkip></configuration>
      </plugin>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <phase>package</phase>
            <goals><goal>copy-dependencies</goal></goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <outputDirectory>${project.build.directory}/lib</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Writes the man pages of target/dist into the directory man.directory; see release/common.sh. -->
      <id>man</id>
      <properties><dist>${project.basedir}/../target/dist</dist></properties>
      <build>
        <defaultGoal>exec:java asciidoctor:process-asciidoc</defaultGoal>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>exec-maven-plugin</artifactId>
            <dependencies>
              <dependency><groupId>info.picocli</groupId><artifactId>picocli-codegen</artifactId><version>${picocli.version}</version></dependency>
            </dependencies>
            <configuration>
              <mainClass>io.selvedge.devtools.ManPageSources</mainClass>
              <arguments>${man.sources}</arguments>
              <includeProjectDependencies>false</includeProjectDependencies>
              <includePluginDependencies>true</includePluginDependencies>
              <additionalClasspathElements>${dist}/selvedge.jar,${dist}/dev/devtools.jar</additionalClasspathElements>
            </configuration>
          </plugin>
          <plugin>
            <groupId>org.asciidoctor</groupId>
            <artifactId>asciidoctor-maven-plugin</artifactId>
            <version>3.3.0</version>
            <configuration>
              <backend>manpage</backend>
              <sourceDirectory>${man.sources}</sourceDirectory>
              <outputDirectory>${man.directory}</outputDirectory>
              <attributes><reproducible>true</reproducible><mansource>Selvedge</mansource></attributes>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- ./selvedge package stages the files and then runs this profile. -->
      <id>deb</id>
      <properties><package>${project.basedir}/../target/package</package></properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.vafer</groupId>
            <artifactId>jdeb</artifactId>
            <version>1.15</version>
            <executions>
              <execution>
                <phase>package</phase>
                <goals><goal>jdeb</goal></goals>
                <configuration>
                  <deb>${package}/${deb.name}_[[version]]_${architecture}.deb</deb>
                  <controlDir>${project.basedir}/package/control</controlDir>
                  <attach>false</attach>
                  <dataSet>
                    <data>
                      <type>directory</type>
                      <src>${package}/root</src>
                      <excludes>usr/bin/*, **/java/bin/*, **/jspawnhelper, **/dist/archive</excludes>
                    </data>
                    <data>
                      <type>directory</type>
                      <src>${package}/root</src>
                      <includes>usr/bin/*, **/java/bin/*, **/jspawnhelper, **/dist/archive</includes>
                      <mapper><type>perm</type><filemode>755</filemode></mapper>
                    </data>
                  </dataSet>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
