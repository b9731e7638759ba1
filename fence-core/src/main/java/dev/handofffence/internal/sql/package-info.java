/**
 * Renders jOOQ statements once, executes several of them per round trip, and decodes the results.
 * The statements of a feature belong in that feature's package.
 *
 * <p>Declare parameters, result columns and statements as constants of a class named {@code *Sql}:
 *
 * <pre>{@code
 * static final Param<UUID> OWNER = param("owner", SQLDataType.UUID);
 * static final Field<Integer> LEASES = count().as("leases");
 * static final Statement COUNT =
 *     Statement.ofRows(select(LEASES).from(DISPATCH).where(DISPATCH.LEASE_OWNER.eq(OWNER)));
 * static final Script SCRIPT = Script.of(StoreSql.SET_READ_COMMITTED, COUNT);
 *
 * Results results = RoundTrip.execute(connection, SCRIPT, new Binds().set(OWNER, id));
 * int leases = results.of(COUNT).single().get(LEASES);
 * }</pre>
 *
 * <ul>
 *   <li>CTEs and derived tables: assign the table to a variable and refer to its columns with
 *       {@code Columns.column(cte, FIELD)}, which checks the name and type when the statement is
 *       built. {@code Columns.named} declares a computed column.
 *   <li>Batches: declare an {@code ArrayColumn} per column and combine them in an {@code
 *       ArrayTable}.
 *   <li>Savepoints: {@code NamedSavepoint}.
 *   <li>Shared fragments: {@code Conditions}, {@code Times} and {@code SessionSettings}.
 * </ul>
 *
 * <p>{@code SqlSnapshotTest} compares the statements with the files in {@code src/test/sql}. Run it
 * with {@code -Dfence.docs.write=true} after a change, and review the diff.
 */
@NullMarked
package dev.handofffence.internal.sql;

import org.jspecify.annotations.NullMarked;
