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

  <!-- Depends on no other module, so that a rail runs without a prior build: mvn -q -pl internal/rails -Drail=packed -->
  <artifactId>rails</artifactId>
  <name>Handoff Fence: rails</name>
  <description>Release checks that write their results to JSON reports; not published.</description>

  <properties>
    <!-- Newest supported version. The build uses the oldest release line. -->
    <jooq.newest.version>3.21.9</jooq.newest.version><!-- needs JDK 21 -->
    <!-- Oldest supported versions. The library refuses older ones. -->
    <flyway.oldest.version>10.10.0</flyway.oldest.version>
    <jooq.codegen.oldest.version>3.19.19</jooq.codegen.oldest.version>
    <jooq.oldest.version>3.19.8</jooq.oldest.version>
    <postgresql.oldest.version>42.7.3</postgresql.oldest.version>
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.apache.maven.shared</groupId>
      <artifactId>maven-invoker</artifactId>
      <version>3.3.0</version>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
    </dependency>
    <dependency><!-- detects Docker the same way as the tests -->
      <groupId>org.testcontainers</groupId>
      <artifactId>testcontainers-postgresql</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-simple</artifactId>
      <scope>runtime</scope>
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
    <resources>
      <resource>
        <directory>src/main/resources</directory>
        <filtering>true</filtering>
      </resource>
    </resources>
    <plugins>
      <plugin>
        <groupId>com.diffplug.spotless</groupId>
        <artifactId>spotless-maven-plugin</artifactId>
        <configuration>
          <java>
            <includes>
              <include>src/*/java/**/*.java</include>
              <include>src/packed/**/*.java</include>
            </includes>
          </java>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- Extends the parent profile with the same id. -->
    <profile>
      <id>rail</id>
      <activation>
        <property>
          <name>rail</name>
        </property>
      </activation>
      <properties>
        <rail.args /><!-- Arguments for every Maven build that a rail starts: -Drail.args="-s settings.xml" -->
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>exec-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>run-rail</id>
                <phase>verify</phase>
                <goals>
                  <goal>exec</goal>
                </goals>
                <configuration>
                  <!-- The enforcer below reports a failure without this plugin's stack trace. -->
                  <successCodes>
                    <successCode>0</successCode>
                    <successCode>1</successCode>
                  </successCodes>
                  <executable>${java.home}/bin/java</executable>
                  <inheritIo>true</inheritIo>
                  <arguments>
                    <argument>-Dorg.slf4j.simpleLogger.defaultLogLevel=off</argument>
                    <argument>-Drail.root=${project.basedir}/../..</argument>
                    <argument>-Drail.maven=${maven.home}</argument>
                    <argument>-Drail.mavenVersion=${maven.version}</argument>
                    <argument>-Drail.args=${rail.args}</argument>
                    <argument>-classpath</argument>
                    <classpath />
                    <argument>dev.handofffence.rails.RailMain</argument>
                    <argument>${rail}</argument>
                  </arguments>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-enforcer-plugin</artifactId>
            <executions>
              <execution>
                <id>rail-has-passed</id>
                <phase>verify</phase>
                <goals>
                  <goal>enforce</goal>
                </goals>
                <configuration>
                  <skip>false</skip>
                  <rules>
                    <requireFilesExist>
                      <message>The rail ${rail} failed; see the output above.</message>
                      <files>
                        <file>${project.basedir}/../../target/rails/${rail}/passed</file>
                      </files>
                    </requireFilesExist>
                  </rules>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
