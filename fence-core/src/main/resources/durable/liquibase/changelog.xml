<?xml version="1.0" encoding="UTF-8"?>
<!-- Applies the library's migrations with Liquibase. See docs/operations/migrations.md. -->
<databaseChangeLog xmlns="http://www.liquibase.org/xml/ns/dbchangelog"
    xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
    xsi:schemaLocation="http://www.liquibase.org/xml/ns/dbchangelog http://www.liquibase.org/xml/ns/dbchangelog/dbchangelog-latest.xsd"
    logicalFilePath="handoff-fence">
  <changeSet id="V1" author="handoff-fence" dbms="postgresql">
    <sqlFile path="durable/migration/V1__handoff_fence_store.sql" encoding="UTF-8" splitStatements="false" stripComments="false"/>
  </changeSet>
  <changeSet id="V2" author="handoff-fence" dbms="postgresql">
    <sqlFile path="durable/migration/V2__work.sql" encoding="UTF-8" splitStatements="false" stripComments="false"/>
  </changeSet>
  <changeSet id="V3" author="handoff-fence" dbms="postgresql">
    <sqlFile path="durable/migration/V3__failover.sql" encoding="UTF-8" splitStatements="false" stripComments="false"/>
  </changeSet>
  <changeSet id="V4" author="handoff-fence" dbms="postgresql">
    <sqlFile path="durable/migration/V4__retention.sql" encoding="UTF-8" splitStatements="false" stripComments="false"/>
  </changeSet>
  <changeSet id="V5" author="handoff-fence" dbms="postgresql">
    <sqlFile path="durable/migration/V5__grants.sql" encoding="UTF-8" splitStatements="false" stripComments="false"/>
  </changeSet>
  <changeSet id="V6" author="handoff-fence" dbms="postgresql">
    <sqlFile path="durable/migration/V6__evidence.sql" encoding="UTF-8" splitStatements="false" stripComments="false"/>
  </changeSet>
  <changeSet id="V7" author="handoff-fence" dbms="postgresql">
    <sqlFile path="durable/migration/V7__views.sql" encoding="UTF-8" splitStatements="false" stripComments="false"/>
  </changeSet>
  <changeSet id="V8" author="handoff-fence" dbms="postgresql">
    <sqlFile path="durable/migration/V8__integrity.sql" encoding="UTF-8" splitStatements="false" stripComments="false"/>
  </changeSet>
  <changeSet id="V9" author="handoff-fence" dbms="postgresql">
    <sqlFile path="durable/migration/V9__flow_control.sql" encoding="UTF-8" splitStatements="false" stripComments="false"/>
  </changeSet>
  <changeSet id="V10" author="handoff-fence" dbms="postgresql">
    <sqlFile path="durable/migration/V10__schedules.sql" encoding="UTF-8" splitStatements="false" stripComments="false"/>
  </changeSet>
  <changeSet id="V11" author="handoff-fence" dbms="postgresql">
    <sqlFile path="durable/migration/V11__statistics.sql" encoding="UTF-8" splitStatements="false" stripComments="false"/>
  </changeSet>
  <changeSet id="V12" author="handoff-fence" dbms="postgresql">
    <sqlFile path="durable/migration/V12__citus.sql" encoding="UTF-8" splitStatements="false" stripComments="false"/>
  </changeSet>
  <changeSet id="V13" author="handoff-fence" dbms="postgresql">
    <sqlFile path="durable/migration/V13__ordering.sql" encoding="UTF-8" splitStatements="false" stripComments="false"/>
  </changeSet>
  <changeSet id="V14" author="handoff-fence" dbms="postgresql">
    <sqlFile path="durable/migration/V14__lock_waits.sql" encoding="UTF-8" splitStatements="false" stripComments="false"/>
  </changeSet>
  <changeSet id="V15" author="handoff-fence" dbms="postgresql">
    <sqlFile path="durable/migration/V15__copies.sql" encoding="UTF-8" splitStatements="false" stripComments="false"/>
  </changeSet>
  <changeSet id="V16" author="handoff-fence" dbms="postgresql">
    <sqlFile path="durable/migration/V16__synchronous_confirmation.sql" encoding="UTF-8" splitStatements="false" stripComments="false"/>
  </changeSet>
  <changeSet id="V17" author="handoff-fence" dbms="postgresql">
    <sqlFile path="durable/migration/V17__amount_conflicts.sql" encoding="UTF-8" splitStatements="false" stripComments="false"/>
  </changeSet>
  <changeSet id="V18" author="handoff-fence" dbms="postgresql">
    <sqlFile path="durable/migration/V18__urgent_schedules.sql" encoding="UTF-8" splitStatements="false" stripComments="false"/>
  </changeSet>
  <changeSet id="V19" author="handoff-fence" dbms="postgresql">
    <sqlFile path="durable/migration/V19__requested_runs.sql" encoding="UTF-8" splitStatements="false" stripComments="false"/>
  </changeSet>
  <changeSet id="V20" author="handoff-fence" dbms="postgresql">
    <sqlFile path="durable/migration/V20__spared_jobs.sql" encoding="UTF-8" splitStatements="false" stripComments="false"/>
  </changeSet>
  <changeSet id="V21" author="handoff-fence" dbms="postgresql">
    <sqlFile path="durable/migration/V21__schema_version_2.sql" encoding="UTF-8" splitStatements="false" stripComments="false"/>
  </changeSet>
  <changeSet id="V22" author="handoff-fence" dbms="postgresql">
    <sqlFile path="durable/migration/V22__lock_out_version_1.sql" encoding="UTF-8" splitStatements="false" stripComments="false"/>
  </changeSet>
  <changeSet id="V23" author="handoff-fence" dbms="postgresql">
    <sqlFile path="durable/migration/V23__index_predicates.sql" encoding="UTF-8" splitStatements="false" stripComments="false"/>
  </changeSet>
  <changeSet id="V24" author="handoff-fence" dbms="postgresql">
    <sqlFile path="durable/migration/V24__restores.sql" encoding="UTF-8" splitStatements="false" stripComments="false"/>
  </changeSet>
  <changeSet id="V25" author="handoff-fence" dbms="postgresql">
    <sqlFile path="durable/migration/V25__review_requests.sql" encoding="UTF-8" splitStatements="false" stripComments="false"/>
  </changeSet>
  <changeSet id="V26" author="handoff-fence" dbms="postgresql">
    <sqlFile path="durable/migration/V26__reported_amounts.sql" encoding="UTF-8" splitStatements="false" stripComments="false"/>
  </changeSet>
  <changeSet id="V27" author="handoff-fence" dbms="postgresql">
    <sqlFile path="durable/migration/V27__files.sql" encoding="UTF-8" splitStatements="false" stripComments="false"/>
  </changeSet>
  <changeSet id="V28" author="handoff-fence" dbms="postgresql">
    <sqlFile path="durable/migration/V28__chains.sql" encoding="UTF-8" splitStatements="false" stripComments="false"/>
  </changeSet>
  <changeSet id="V29" author="handoff-fence" dbms="postgresql">
    <sqlFile path="durable/migration/V29__schema_version_3.sql" encoding="UTF-8" splitStatements="false" stripComments="false"/>
  </changeSet>
</databaseChangeLog>
