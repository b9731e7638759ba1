<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.handofffence</groupId>
    <artifactId>handoff-fence-parent</artifactId>
    <version>${revision}</version>
  </parent>

  <artifactId>consumer-it</artifactId>
  <name>Handoff Fence: example application</name>
  <description>A shop that charges cards, built on the published artifacts alone; not published itself.</description>

  <dependencies>
    <dependency>
      <groupId>dev.handofffence</groupId>
      <artifactId>fence-core</artifactId>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
    </dependency>
    <dependency>
      <groupId>org.flywaydb</groupId>
      <artifactId>flyway-database-postgresql</artifactId>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
    </dependency>
    <dependency>
      <groupId>jakarta.xml.bind</groupId>
      <artifactId>jakarta.xml.bind-api</artifactId>
      <scope>provided</scope>
    </dependency>

    <dependency>
      <groupId>dev.handofffence</groupId>
      <artifactId>test-support</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.handofffence</groupId>
      <artifactId>fence-test</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency><!-- with jooq-codegen, for the test of the getting-started page -->
      <groupId>dev.handofffence</groupId>
      <artifactId>fence-codegen</artifactId>
      <version>${project.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.jooq</groupId>
      <artifactId>jooq-codegen</artifactId>
      <version>${jooq.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.zaxxer</groupId>
      <artifactId>HikariCP</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.assertj</groupId>
      <artifactId>assertj-core</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.jooq</groupId>
        <artifactId>jooq-codegen-maven</artifactId>
        <dependencies>
          <dependency>
            <groupId>dev.handofffence</groupId>
            <artifactId>fence-codegen</artifactId>
            <version>${project.version}</version>
          </dependency>
        </dependencies>
        <executions>
          <execution>
            <id>types-from-migrations</id>
            <!-- One phase later than usual: at generate-sources Maven cannot resolve modules of the same build. -->
            <phase>process-sources</phase>
          </execution>
        </executions>
        <configuration>
          <logging>WARN</logging>
          <generator>
            <name>dev.handofffence.codegen.MigratedSchemaGenerator</name>
            <database>
              <name>org.jooq.meta.postgres.PostgresDatabase</name>
              <inputSchema>public</inputSchema>
            </database>
            <target>
              <packageName>dev.handofffence.shop.db</packageName>
            </target>
          </generator>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- The quickstart does not use this module. -->
    <profile>
      <id>quickstart</id>
      <properties>
        <jooq.codegen.skip>true</jooq.codegen.skip>
        <maven.main.skip>true</maven.main.skip>
      </properties>
    </profile>

    <!-- mvn -Pgetting-started install: installs the library and then follows docs/getting-started.md to the letter, in an empty
         folder, against what was installed. -->
    <profile>
      <id>getting-started</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-surefire-plugin</artifactId>
            <executions>
              <execution>
                <id>follow-getting-started</id>
                <phase>install</phase>
                <goals>
                  <goal>test</goal>
                </goals>
                <configuration>
                  <skipTests>false</skipTests>
                  <includes>
                    <include>**/GettingStartedRail.java</include>
                  </includes>
                  <systemPropertyVariables>
                    <fence.rail.version>${fence.rail.version}</fence.rail.version>
                    <fence.rail.repository>${fence.rail.repository}</fence.rail.repository>
                  </systemPropertyVariables>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
      <properties>
        <fence.rail.version>${project.version}</fence.rail.version>
        <fence.rail.repository>${settings.localRepository}</fence.rail.repository>
      </properties>
    </profile>
  </profiles>
</project>
