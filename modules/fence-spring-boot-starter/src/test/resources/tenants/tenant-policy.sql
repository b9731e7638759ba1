-- Without a tenant, this reads a setting that does not exist. It then fails, instead of hiding all rows.
CREATE OR REPLACE FUNCTION current_scope() RETURNS text LANGUAGE sql STABLE PARALLEL SAFE
    RETURN coalesce(nullif(current_setting('app.tenant', true), ''), current_setting('app.no_tenant_is_set'));

ALTER TABLE sale ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
CREATE POLICY tenant ON sale USING (tenant = (SELECT current_scope()));
