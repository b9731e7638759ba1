package dev.handofffence;

import static dev.handofffence.fixture.EnqueueFixture.assertRejected;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.fixture.JooqHabit;
import dev.handofffence.fixture.Store;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jooq.DSLContext;
import org.jooq.Field;
import org.jooq.Record;
import org.jooq.SQLDialect;
import org.jooq.Schema;
import org.jooq.Table;
import org.jooq.TransactionListener;
import org.jooq.conf.MappedSchema;
import org.jooq.conf.MappedTable;
import org.jooq.conf.RenderMapping;
import org.jooq.conf.RenderNameCase;
import org.jooq.conf.RenderQuotedNames;
import org.jooq.conf.Settings;
import org.jooq.impl.DSL;
import org.jooq.impl.ThreadLocalTransactionProvider;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;

/**
 * Tests that callbacks run in the application's jOOQ configuration. Each table allows a different
 * customer, so the provider's charges show which one the authorization has read.
 */
class ApplicationJooqTest {

  private static final String TABLES =
      """
      CREATE SCHEMA tenant_a;
      CREATE SCHEMA "tenant_B";
      CREATE SCHEMA "tenant_A";
      CREATE SCHEMA tenant_forbidden;
      CREATE TABLE public.customer AS SELECT 'pat' AS name, false AS paid;
      CREATE TABLE tenant_a.customer AS SELECT 'ann' AS name, false AS paid;
      CREATE TABLE tenant_a.client AS SELECT 'cy' AS name, false AS paid;
      CREATE TABLE "tenant_B".customer AS SELECT 'bob' AS name, false AS paid;
      GRANT USAGE ON SCHEMA tenant_a, "tenant_A", "tenant_B" TO PUBLIC;
      GRANT ALL ON ALL TABLES IN SCHEMA public, tenant_a, "tenant_B" TO PUBLIC
      """;

  private static final Schema PUBLIC = DSL.schema(DSL.name("public"));
  private static final Table<Record> CUSTOMER = DSL.table(DSL.name("public", "customer"));
  private static final Table<Record> UNQUALIFIED = DSL.table("customer");
  private static final Field<String> NAME = DSL.field("name", String.class);

  @AutoClose private final Store store = new Store(TABLES);
  private final DSLContext db = DSL.using(store.runtime(), SQLDialect.POSTGRES);
  private final WorkContract<String, String> contract =
      Store.testContract(ProviderSafety.MANUAL_RESOLUTION, Store.LONG_BACKOFF);
  private final List<String> charges = new CopyOnWriteArrayList<>();

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void renderMapping_appliesToEveryCallback(boolean batch) {
    run(queueWith(new MappedSchema().withOutput("tenant_a")), definition(CUSTOMER, batch), "a");

    assertChargedAndPaid("ann");
  }

  @ParameterizedTest
  @EnumSource
  void configuration_doesNotDisturbTheLibrarysStatements(JooqHabit habit) {
    run(WorkQueue.of(habit.applyTo(db.configuration()).dsl()), definition(CUSTOMER, false), "a");

    assertChargedAndPaid("pat");
  }

  @Test
  void transactionListener_canVetoTheHandoff() {
    TransactionListener veto =
        TransactionListener.onCommitStart(
            tx -> {
              throw new IllegalStateException("vetoed");
            });

    run(WorkQueue.of(db.configuration().derive(veto).dsl()), definition(CUSTOMER, false), "a");

    assertChargedAndPaid();
    assertThat(store.database.queryValue("SELECT count(*) FROM durable.handoff")).isEqualTo("0");
  }

  @ParameterizedTest
  @CsvSource({"true, false", "true, true", "false, false", "false, true"})
  void tenantSchema_appliesToEveryCallback(boolean qualified, boolean batch) {
    run(
        WorkQueue.of(db),
        perTenant(definition(qualified ? CUSTOMER : UNQUALIFIED, batch)),
        "a",
        "B");

    assertChargedAndPaid("ann", "bob");
    assertThat(db.select(NAME).from(CUSTOMER).fetch(NAME)).containsExactly("pat");
    assertThat(db.select(NAME).from(UNQUALIFIED).fetch(NAME)).containsExactly("pat");
  }

  @Test
  void tenantSchema_keepsTheApplicationsTableMapping() {
    MappedTable renamed = new MappedTable().withInput("customer").withOutput("client");

    run(
        queueWith(new MappedSchema().withTables(renamed)),
        perTenant(definition(CUSTOMER, false)),
        "a");

    assertChargedAndPaid("cy");
  }

  @ParameterizedTest
  @CsvSource({"NEVER, AS_IS", "NEVER, UPPER", "EXPLICIT_DEFAULT_UNQUOTED, AS_IS", "ALWAYS, LOWER"})
  void nameStyle_neverSelectsAnotherTenant(RenderQuotedNames quotes, RenderNameCase nameCase) {
    Settings settings = new Settings().withRenderQuotedNames(quotes).withRenderNameCase(nameCase);

    run(
        WorkQueue.of(db.configuration().derive(settings).dsl()),
        perTenant(definition(CUSTOMER, false)),
        "a",
        "A");

    assertChargedAndPaid("ann");
  }

  @Test
  void unusableTenantSchema_neverFallsBackToTheTemplate() {
    run(WorkQueue.of(db), perTenant(definition(UNQUALIFIED, false)), "missing", "forbidden");

    assertChargedAndPaid();
  }

  @Test
  void authorizationThatBypassesItsContext_sendsNothing() {
    var definition =
        WorkDefinition.of(contract)
            .authorize(
                (tx, work) ->
                    tx.connectionResult(
                        c -> mayCharge(DSL.using(c, SQLDialect.POSTGRES), CUSTOMER, work)))
            .send(this::charge);

    run(WorkQueue.of(db), perTenant(definition), "a");

    assertChargedAndPaid();
    assertThat(WorkQueue.of(db).scope("a").find(contract, "ann").orElseThrow().state())
        .isEqualTo(WorkState.READY);
  }

  @Test
  void templateWithOperators_sendsNothing() {
    store.database.execute(
        "CREATE OPERATOR public.=== (FUNCTION = texteq, LEFTARG = text, RIGHTARG = text)");

    run(WorkQueue.of(db), perTenant(definition(CUSTOMER, false)), "a");

    assertChargedAndPaid();
  }

  @Test
  void deferredTrigger_runsInTheTenantSchema_andMayUseASharedTable() {
    store.database.execute(
        """
        CREATE TABLE public.shared (id integer);
        GRANT ALL ON public.shared TO PUBLIC;
        CREATE FUNCTION public.pay() RETURNS trigger LANGUAGE plpgsql
          AS 'BEGIN UPDATE customer SET paid = true; RETURN NULL; END';
        CREATE CONSTRAINT TRIGGER pay AFTER INSERT ON public.shared INITIALLY DEFERRED
          FOR EACH ROW EXECUTE FUNCTION public.pay()
        """);
    var definition =
        WorkDefinition.of(contract)
            .authorize(
                (tx, work) ->
                    mayCharge(tx, CUSTOMER, work)
                        && tx.execute("INSERT INTO public.shared VALUES (1)") == 1)
            .send(this::charge);

    run(WorkQueue.of(db), perTenant(definition), "a");

    assertChargedAndPaid("ann");
  }

  @Test
  void tenantSchemaThatWouldBeIgnored_isRefused() {
    var custom = WorkDefinition.of(contract).execute(work -> WorkExit.ambiguous("unused"));

    assertRejected(Problem.INVALID_REQUEST, () -> perTenant(custom));
    assertRejected(
        Problem.INVALID_REQUEST, () -> perTenant(perTenant(definition(CUSTOMER, false))));
  }

  @ParameterizedTest
  @CsvSource({
    "SET LOCAL search_path = tenant_a, ann",
    "SET search_path = tenant_a, ann",
    "SET LOCAL app.tenant = a, pat"
  })
  void authorization_mayChangeItsOwnSettings(String sql, String charged) {
    var definition =
        WorkDefinition.of(contract)
            .authorize((tx, work) -> tx.execute(sql) == 0 && mayCharge(tx, UNQUALIFIED, work))
            .send(this::charge);

    run(WorkQueue.of(db), definition, "a");

    assertThat(charges).containsExactly(charged);
  }

  @Test
  void contextWithoutAPool_isRefusedWithARemedyThatWorks() {
    DSLContext threadLocal =
        db.configuration()
            .derive(new ThreadLocalTransactionProvider(db.configuration().connectionProvider()))
            .dsl();
    DSLContext springAware =
        DSL.using(new TransactionAwareDataSourceProxy(store.runtime()), SQLDialect.POSTGRES);

    db.transaction(
        tx -> {
          for (DSLContext context : List.of(tx.dsl(), threadLocal, springAware)) {
            assertThatThrownBy(() -> WorkQueue.of(context))
                .hasMessageContaining("builder(pool, db::transactionResult)");
          }
        });
    run(
        WorkQueue.builder(store.runtime(), threadLocal::transactionResult).build(),
        perTenant(definition(CUSTOMER, false)),
        "a");

    assertChargedAndPaid("ann");
  }

  @Test
  void otherDialect_isRefused() {
    assertRejected(
        Problem.INVALID_REQUEST, () -> WorkQueue.of(DSL.using(store.runtime(), SQLDialect.H2)));
  }

  @Test
  void autosaveAlways_isRefusedAtStartup() {
    DSLContext autosaving =
        DSL.using(store.database.runtimeWith("autosave=always"), SQLDialect.POSTGRES);

    assertThatThrownBy(() -> WorkQueue.of(autosaving))
        .isInstanceOf(FenceException.class)
        .hasMessageContaining("use autosave=never");
  }

  private WorkQueue queueWith(MappedSchema mapping) {
    Settings settings =
        new Settings()
            .withRenderMapping(new RenderMapping().withSchemata(mapping.withInput("public")));
    return WorkQueue.of(db.configuration().derive(settings).dsl());
  }

  private static WorkDefinition<String, String> perTenant(
      WorkDefinition<String, String> definition) {
    return definition.tenantSchema(PUBLIC, scope -> "tenant_" + scope);
  }

  private WorkDefinition<String, String> definition(Table<Record> table, boolean batch) {
    var definition =
        WorkDefinition.of(contract)
            .authorize((tx, work) -> mayCharge(tx, table, work))
            .send(this::charge);
    return batch
        ? definition.onCompletionBatch(
            (tx, jobs) -> jobs.forEach(work -> markPaid(tx, table, work)))
        : definition.onCompletion((tx, work) -> markPaid(tx, table, work));
  }

  private static boolean mayCharge(DSLContext tx, Table<Record> table, Work<String, String> work) {
    return tx.selectOne().from(table).where(NAME.eq(work.key())).forShare().fetch().isNotEmpty();
  }

  private WorkExit<String> charge(Work<String, String> work) {
    charges.add(work.key());
    return WorkExit.succeeded("receipt");
  }

  private static void markPaid(DSLContext tx, Table<Record> table, Work<String, String> work) {
    tx.update(table)
        .set(DSL.field("paid", Boolean.class), work.effect() == Effect.YES)
        .where(NAME.eq(work.key()))
        .execute();
  }

  private void run(WorkQueue queue, WorkDefinition<String, String> definition, String... scopes) {
    for (String scope : scopes) {
      for (String customer : List.of("ann", "bob", "cy", "pat")) {
        queue.scope(scope).enqueueAndCommit(contract.request(customer, "10 EUR"));
      }
    }
    Worker.builder(queue)
        .dispatcher(store.dispatcher())
        .register(definition)
        .runOnce(100, Duration.ofMinutes(5));
  }

  private void assertChargedAndPaid(String... customers) {
    String paid =
        """
        SELECT name FROM (TABLE public.customer UNION TABLE tenant_a.customer
          UNION TABLE tenant_a.client UNION TABLE "tenant_B".customer) AS everyone WHERE paid
        """;
    assertThat(charges).containsExactlyInAnyOrder(customers);
    assertThat(db.fetch(paid).getValues(0, String.class)).containsExactlyInAnyOrder(customers);
  }
}
