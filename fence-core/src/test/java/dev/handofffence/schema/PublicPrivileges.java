package dev.handofffence.schema;

/**
 * Holds the query with which tests check that the {@code durable} schema grants nothing to
 * PostgreSQL's {@code PUBLIC} role.
 */
final class PublicPrivileges {

  /**
   * Lists the privileges of {@code PUBLIC} (grantee 0) on the schema and its tables, views,
   * sequences and functions. Returns "nothing" if there are none.
   */
  static final String QUERY =
      """
      SELECT coalesce(string_agg(o.name || ' ' || g.privilege_type, ', '), 'nothing') FROM (
          SELECT nspname::text, coalesce(nspacl, acldefault('n', nspowner)) FROM pg_namespace
          WHERE nspname = 'durable'
          UNION ALL
          SELECT relname, coalesce(relacl, acldefault('r', relowner)) FROM pg_class
          WHERE relnamespace = 'durable'::regnamespace AND relkind IN ('r', 'p', 'v', 'm')
          UNION ALL
          SELECT relname, coalesce(relacl, acldefault('s', relowner)) FROM pg_class
          WHERE relnamespace = 'durable'::regnamespace AND relkind = 'S'
          UNION ALL
          SELECT proname, coalesce(proacl, acldefault('f', proowner)) FROM pg_proc
          WHERE pronamespace = 'durable'::regnamespace) AS o (name, acl),
        aclexplode(o.acl) AS g
      WHERE g.grantee = 0
      """;

  private PublicPrivileges() {}
}
