<?xml version="1.0" encoding="UTF-8"?>
<!-- The entries that the next release would add to the library's changelog. -->
<databaseChangeLog xmlns="http://www.liquibase.org/xml/ns/dbchangelog"
    xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
    xsi:schemaLocation="http://www.liquibase.org/xml/ns/dbchangelog http://www.liquibase.org/xml/ns/dbchangelog/dbchangelog-latest.xsd"
    logicalFilePath="handoff-fence">
  <changeSet id="V901" author="handoff-fence" dbms="postgresql">
    <sqlFile path="durable/migration/V901__note_column.sql" encoding="UTF-8" splitStatements="false" stripComments="false"/>
  </changeSet>
  <changeSet id="V902" author="handoff-fence" dbms="postgresql" runInTransaction="false">
    <sqlFile path="durable/migration/V902__note_backfill.sql" encoding="UTF-8" splitStatements="false" stripComments="false"/>
  </changeSet>
  <changeSet id="V903" author="handoff-fence" dbms="postgresql">
    <sqlFile path="durable/migration/V903__note_validation.sql" encoding="UTF-8" splitStatements="false" stripComments="false"/>
  </changeSet>
  <changeSet id="V904" author="handoff-fence" dbms="postgresql" runInTransaction="false">
    <sqlFile path="durable/migration/V904__note_index.sql" encoding="UTF-8" splitStatements="false" stripComments="false"/>
  </changeSet>
  <changeSet id="V905" author="handoff-fence" dbms="postgresql">
    <sqlFile path="durable/migration/V905__schema_version.sql" encoding="UTF-8" splitStatements="false" stripComments="false"/>
  </changeSet>
</databaseChangeLog>
