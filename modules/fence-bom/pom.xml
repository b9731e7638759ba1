<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.handofffence</groupId>
    <artifactId>handoff-fence-parent</artifactId>
    <version>${revision}</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>fence-bom</artifactId>
  <packaging>pom</packaging>
  <name>Handoff Fence: BOM</name>
  <description>The versions of the published modules that belong together, for an import.</description>

  <properties>
    <maven.deploy.skip>false</maven.deploy.skip>
    <flatten.mode>ossrh</flatten.mode>
  </properties>

  <!-- Our own modules alone: which jOOQ or pgjdbc an application takes is its own decision. -->
  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>dev.handofffence</groupId>
        <artifactId>fence-core</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.handofffence</groupId>
        <artifactId>fence-generated</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.handofffence</groupId>
        <artifactId>fence-test</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.handofffence</groupId>
        <artifactId>fence-telemetry</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.handofffence</groupId>
        <artifactId>fence-console</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.handofffence</groupId>
        <artifactId>fence-spring-boot-starter</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.handofffence</groupId>
        <artifactId>fence-cli</artifactId>
        <version>${project.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <plugins>
      <!-- Not by its mode "bom", which publishes every property of the parent as well. -->
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>flatten-maven-plugin</artifactId>
        <configuration>
          <pomElements>
            <dependencyManagement>keep</dependencyManagement>
          </pomElements>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
