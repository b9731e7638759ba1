-- Creates the owner, dispatcher, runtime, operator and retention roles for tests.
-- In production, create your own roles with separate passwords.
--
--   PGOPTIONS="-c durable.example_password=..." psql -v ON_ERROR_STOP=1 -f db/roles/create-example-roles.sql
--
-- Names can be chosen with the settings that grant-roles.sql reads; existing roles are left as they are.
DO
$$
    DECLARE
        password   text := nullif(current_setting('durable.example_password', true), '');
        owner_role text := coalesce(nullif(current_setting('durable.owner_role', true), ''), 'durable_owner');
        role_name  text;
    BEGIN
        IF password IS NULL THEN
            RAISE EXCEPTION 'Set durable.example_password' USING ERRCODE = 'invalid_parameter_value';
        END IF;
        FOREACH role_name IN ARRAY ARRAY [
            owner_role,
            coalesce(nullif(current_setting('durable.dispatcher_role', true), ''), 'durable_dispatcher'),
            coalesce(nullif(current_setting('durable.runtime_role', true), ''), 'durable_runtime'),
            coalesce(nullif(current_setting('durable.operator_role', true), ''), 'durable_operator'),
            coalesce(nullif(current_setting('durable.retention_role', true), ''), 'durable_retention')]
            LOOP
                BEGIN
                    EXECUTE format('CREATE ROLE %I NOLOGIN NOSUPERUSER NOBYPASSRLS NOCREATEROLE NOCREATEDB', role_name);
                    IF role_name <> owner_role THEN
                        EXECUTE format('ALTER ROLE %I LOGIN PASSWORD %L', role_name, password);
                    END IF;
                EXCEPTION
                    -- Roles are server-wide, so the setup of another database may create them concurrently.
                    WHEN duplicate_object OR unique_violation THEN NULL;
                END;
            END LOOP;
        PERFORM pg_advisory_xact_lock(hashtextextended('durable grants', 0));
        EXECUTE format('GRANT CREATE ON DATABASE %I TO %I', current_database(), owner_role);
    END
$$;
