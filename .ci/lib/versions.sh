# The versions that the steps test in addition to those of pom.xml. A test compares them with the table in docs/operations/setup.md.

previous_release=96ac7ae38 # the commit of the previous schema version

oldest_jooq=3.20.0
oldest_jooq_plugin=3.19.19
oldest_flyway=10.10.0
oldest_pgjdbc=42.7.6

newest_jooq=3.21.10
