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

  <artifactId>benchmarks</artifactId>
  <name>Handoff Fence: benchmarks</name>
  <description>Speed of the library beside plain JDBC and other Java job libraries; not published.</description>

  <properties>
    <maven.install.skip>true</maven.install.skip>

    <transaction-outbox.version>4.2.268</transaction-outbox.version>
    <jobrunr.version>8.7.0</jobrunr.version>
    <dbos.version>1.1.0-m6</dbos.version>
    <quartz.version>2.5.2</quartz.version>
    <jmh.version>1.37</jmh.version>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.handofffence</groupId>
      <artifactId>fence-core</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.handofffence</groupId>
      <artifactId>test-support</artifactId>
      <scope>compile</scope>
    </dependency>
    <dependency>
      <groupId>com.zaxxer</groupId>
      <artifactId>HikariCP</artifactId>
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
    <dependency><!-- as in fence-core -->
      <groupId>org.checkerframework</groupId>
      <artifactId>checker-qual</artifactId>
      <scope>provided</scope>
    </dependency>

    <dependency>
      <groupId>com.github.kagkarlsson</groupId>
      <artifactId>db-scheduler</artifactId>
      <version>${db-scheduler.version}</version>
    </dependency>
    <dependency>
      <groupId>com.gruelbox</groupId>
      <artifactId>transactionoutbox-core</artifactId>
      <version>${transaction-outbox.version}</version>
    </dependency>
    <dependency>
      <groupId>org.jobrunr</groupId>
      <artifactId>jobrunr</artifactId>
      <version>${jobrunr.version}</version>
    </dependency>
    <dependency>
      <groupId>dev.dbos</groupId>
      <artifactId>transact</artifactId>
      <version>${dbos.version}</version>
      <exclusions>
        <exclusion><!-- an older one than Testcontainers brings; nobody needs either -->
          <groupId>org.jetbrains</groupId>
          <artifactId>annotations</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.quartz-scheduler</groupId>
      <artifactId>quartz</artifactId>
      <version>${quartz.version}</version>
    </dependency>
    <dependency>
      <groupId>org.openjdk.jmh</groupId>
      <artifactId>jmh-core</artifactId>
      <version>${jmh.version}</version>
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
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <annotationProcessorPaths combine.children="append">
            <path>
              <groupId>org.openjdk.jmh</groupId>
              <artifactId>jmh-generator-annprocess</artifactId>
              <version>${jmh.version}</version>
            </path>
          </annotationProcessorPaths>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- The other half of the parent's profile: mvn -q -Pbenchmarks -Dbench=throughput -->
    <profile>
      <id>bench</id>
      <activation>
        <property>
          <name>bench</name>
        </property>
      </activation>
      <properties>
        <bench.quick>false</bench.quick>
        <bench.rounds />
        <bench.millis />
        <bench.warmUpMillis />
        <bench.contenders />
        <bench.scopes />
        <bench.orderedKeys>false</bench.orderedKeys>
        <bench.pickUps />
        <bench.growth />
        <bench.pending />
        <bench.pendingScopes />
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>exec-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>run-benchmarks</id>
                <phase>package</phase>
                <goals>
                  <goal>exec</goal>
                </goals>
                <configuration>
                  <executable>${java.home}/bin/java</executable>
                  <arguments>
                    <argument>-Dbench.quick=${bench.quick}</argument>
                    <argument>-Dbench.rounds=${bench.rounds}</argument>
                    <argument>-Dbench.millis=${bench.millis}</argument>
                    <argument>-Dbench.warmUpMillis=${bench.warmUpMillis}</argument>
                    <argument>-Dbench.contenders=${bench.contenders}</argument>
                    <argument>-Dbench.scopes=${bench.scopes}</argument>
                    <argument>-Dbench.orderedKeys=${bench.orderedKeys}</argument>
                    <argument>-Dbench.pickUps=${bench.pickUps}</argument>
                    <argument>-Dbench.growth=${bench.growth}</argument>
                    <argument>-Dbench.pending=${bench.pending}</argument>
                    <argument>-Dbench.pendingScopes=${bench.pendingScopes}</argument>
                    <argument>-Dorg.jooq.no-logo=true</argument>
                    <argument>-Dorg.jooq.no-tips=true</argument>
                    <argument>-classpath</argument>
                    <classpath />
                    <argument>dev.handofffence.benchmarks.run.Benchmarks</argument>
                    <argument>${bench}</argument>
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
