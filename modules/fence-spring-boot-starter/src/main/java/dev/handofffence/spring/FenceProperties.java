package dev.handofffence.spring;

import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The settings of the application. The page for readers is {@code docs/spring.md}.
 *
 * @param datasource name of the bean; needed only where several are candidates
 * @param storeId pins the store, so that a copied database is refused
 * @param epoch pins the epoch; by default the one that is active at the start
 */
@ConfigurationProperties("fence")
record FenceProperties(
    @DefaultValue("check") Schema schema,
    @Nullable String datasource,
    @Nullable UUID storeId,
    @Nullable UUID epoch,
    @DefaultValue WorkerSettings worker,
    @DefaultValue HandoffSettings handoff,
    @DefaultValue Tracing tracing,
    @Nullable Login owner,
    @Nullable Login dispatcher,
    @Nullable Login operator,
    @Nullable Login viewer,
    @DefaultValue Retention retention,
    @DefaultValue Console console) {

  /** Step of the start for the schema. */
  enum Schema {
    /** Migrates it, grants the logins and activates the first epoch. */
    DEPLOY,
    /** Refuses to start when it does not fit. */
    CHECK
  }

  /**
   * How this process runs Work.
   *
   * @param concurrency attempts at once; null for the default of the library
   * @param name what operators see; null for the process id
   */
  record WorkerSettings(
      @DefaultValue("true") boolean enabled,
      @Nullable Integer concurrency,
      @Nullable String name) {}

  /** Timeouts of the handoff transactions that the library begins; null for the default. */
  record HandoffSettings(
      @Nullable Duration lockTimeout,
      @Nullable Duration statementTimeout,
      @Nullable Duration idleTimeout) {}

  /** How the traces of an attempt and of its request belong together. */
  record Tracing(@DefaultValue("link") Relation relation) {

    /** As OpenTelemetry calls them. */
    enum Relation {
      LINK,
      PARENT
    }
  }

  /**
   * A login of a hardened set-up.
   *
   * @param password null when only the name is known here, so that it can be granted
   */
  record Login(String username, @Nullable String password) {

    boolean isUsable() {
      return password != null;
    }

    @Override
    public String toString() {
      return "Login[username=" + username + "]";
    }
  }

  /**
   * Removal of ended Work.
   *
   * @param keepWork how long ended Work is kept; null to remove nothing
   * @param keepKeys how long repeated requests are recognised
   * @param username the login that removes; null for that of the application
   */
  record Retention(
      @Nullable Duration keepWork,
      @DefaultValue("365d") Duration keepKeys,
      @DefaultValue("1h") Duration every,
      @Nullable String username,
      @Nullable String password) {

    @Nullable Login login() {
      return username == null ? null : new Login(username, password);
    }

    @Override
    public String toString() {
      return "Retention[keepWork=" + keepWork + ", keepKeys=" + keepKeys + ", every=" + every + "]";
    }
  }

  /**
   * The pages for people on call.
   *
   * @param path where they are served; null for nowhere
   * @param secret signs forms, the same in all processes; null for a random one
   */
  record Console(@Nullable String path, @DefaultValue Roles roles, @Nullable String secret) {

    @Override
    public String toString() {
      return "Console[path=" + path + ", roles=" + roles + "]";
    }
  }

  /** Roles of the application that have a right in the console. */
  record Roles(
      @DefaultValue List<String> see,
      @DefaultValue List<String> decide,
      @DefaultValue List<String> readPayloads) {}
}
