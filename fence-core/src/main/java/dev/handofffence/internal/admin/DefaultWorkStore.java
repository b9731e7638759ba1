package dev.handofffence.internal.admin;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.store.DatabaseRoles;
import dev.handofffence.store.WorkStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import javax.sql.DataSource;

/** The store as its owner sees it. */
public final class DefaultWorkStore implements WorkStore {

  private final DataSource owner;
  private final StoreAdministration administration;
  private final Optional<DatabaseRoles> logins;

  public DefaultWorkStore(DataSource owner, Optional<DatabaseRoles> logins) {
    this.owner = Objects.requireNonNull(owner, "owner");
    this.administration = StoreAdministration.of(owner);
    this.logins = logins;
  }

  @Override
  public WorkStore roles(DatabaseRoles restricted) {
    return new DefaultWorkStore(owner, Optional.of(restricted));
  }

  @Override
  public WorkStore deploy() {
    MigrationHistory.find(owner)
        .ifPresentOrElse(history -> Migration.run(owner, history), administration::requireUsable);
    logins.or(this::granted).ifPresent(roles -> administration.grantRoles(names(roles)));
    return this;
  }

  /** A newer schema may ask for more grants: the logins that have some get them as well. */
  private Optional<DatabaseRoles> granted() {
    Map<String, String> roles =
        OwnerConnection.with(
            owner,
            "Looking for the logins",
            connection ->
                RoundTrip.query(connection, DoctorSql.ROLES).stream()
                    .collect(
                        Collectors.toMap(
                            row -> row.get(DoctorSql.SERVICE),
                            row -> row.get(DoctorSql.ROLE),
                            (one, other) -> one)));
    String runtime = roles.get("runtime");
    String dispatcher = roles.get("dispatcher");
    String operator = roles.get("operator");
    if (runtime == null || dispatcher == null || operator == null) {
      return Optional.empty();
    }
    DatabaseRoles found = DatabaseRoles.of(runtime, dispatcher, operator);
    String retention = roles.get("retention");
    String viewer = roles.get("viewer");
    found = retention == null ? found : found.retention(retention);
    return Optional.of(viewer == null ? found : found.viewer(viewer));
  }

  private RoleNames names(DatabaseRoles roles) {
    RoleNames names =
        new RoleNames(ownerRole(), roles.dispatcher(), roles.runtime(), roles.operator());
    RoleNames withRetention = roles.retention().map(names::withRetention).orElse(names);
    return roles.viewer().map(withRetention::withViewer).orElse(withRetention);
  }

  private String ownerRole() {
    return OwnerConnection.with(owner, "Looking for the owner", CatalogSql::currentRole);
  }

  @Override
  public UUID storeId() {
    return administration.storeId();
  }

  @Override
  public Optional<UUID> epoch() {
    return administration.status().activeEpoch();
  }

  @Override
  public UUID rotateEpoch(String actor, String reason) {
    UUID active = epoch().orElseThrow(() -> new FenceException(Problem.SCHEMA_MISSING));
    return administration
        .rotateEpoch(active, EpochChange.of(UUID.randomUUID(), actor, reason))
        .orElseThrow()
        .epoch();
  }

  @Override
  public List<Finding> diagnose(Duration longestTransaction) {
    return new Doctor(owner, longestTransaction).findings();
  }

  @Override
  public List<Finding> check() {
    StoreStatus status = administration.status();
    List<Finding> findings = new ArrayList<>();
    status
        .schema()
        .problem()
        .ifPresent(problem -> findings.add(new Finding(problem.message(), problem.fix())));
    status
        .findings()
        .forEach(what -> findings.add(new Finding(what, Problem.SCHEMA_INCONSISTENT.fix())));
    return findings;
  }
}
