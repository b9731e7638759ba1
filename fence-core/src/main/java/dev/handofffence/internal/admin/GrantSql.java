package dev.handofffence.internal.admin;

import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;

import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jooq.Field;
import org.jooq.impl.SQLDataType;

/** The script {@code db/roles/grant-roles.sql}, with the names of the roles as settings. */
final class GrantSql {

  private static final String RESOURCE = "/durable/roles/grant-roles.sql";

  private static final List<String> ROLES =
      List.of(
          "owner_role",
          "dispatcher_role",
          "runtime_role",
          "operator_role",
          "retention_role",
          "viewer_role");

  private GrantSql() {}

  /** Returns the script; it is one statement, so it does all or nothing. */
  static Script script() {
    List<Field<?>> names = new ArrayList<>();
    for (String role : ROLES) {
      names.add(SessionSettings.setLocally("durable." + role, param(role, SQLDataType.VARCHAR)));
    }
    return Script.of(Statement.of(select(names)), Statement.ofText(text()));
  }

  static Binds bind(RoleNames roles) {
    return new Binds()
        .set("owner_role", roles.owner())
        .set("dispatcher_role", roles.dispatcher())
        .set("runtime_role", roles.runtime())
        .set("operator_role", roles.operator())
        .set("retention_role", roles.retention().orElse(""))
        .set("viewer_role", roles.viewer().orElse(""));
  }

  private static String text() {
    try (InputStream script = GrantSql.class.getResourceAsStream(RESOURCE)) {
      if (script == null) {
        throw new IllegalStateException("The library is packed without " + RESOURCE);
      }
      return new String(script.readAllBytes(), StandardCharsets.UTF_8)
          .strip()
          .replaceFirst(";$", "");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
