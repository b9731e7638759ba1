-- Converts a store of format 0 into what V1 to V13 create. ConversionSql runs this script as one DO block, and
-- inserts the definitions of those scripts at the marker.
SET LOCAL citus.enable_ddl_propagation = off;

ALTER TABLE durable.permit RENAME settled_at TO ended_at;
ALTER TABLE durable.provider RENAME declaration TO manifest_entry;
ALTER TABLE durable.provider_contract RENAME declaration TO manifest_entry;
ALTER TABLE durable.schedule RENAME declaration TO manifest_entry;
ALTER TABLE durable.worker RENAME declarations TO manifest;
ALTER VIEW durable.live_worker RENAME declarations TO manifest;

DROP FUNCTION durable.declarations_not_in_effect, durable.declare_providers, durable.is_held,
    durable.stored_flow_declaration;

-- A column of these views changes its type. They are dropped only after the views that use them have been replaced, so
-- that work_status keeps its privileges, and the application's views on it survive.
ALTER VIEW durable.finished_work RENAME TO former_finished_work;
ALTER VIEW durable.work_state RENAME TO former_work_state;

-- {definitions}

DROP VIEW durable.former_work_state, durable.former_finished_work;

CREATE POLICY matched_facts ON durable.unmatched_outcome AS RESTRICTIVE FOR DELETE
    USING (EXISTS (SELECT FROM durable.jobs_of_outcome(scope_key, id)));

REVOKE ALL ON ALL FUNCTIONS IN SCHEMA durable FROM PUBLIC;
REVOKE ALL ON durable.finished_work, durable.work_state FROM PUBLIC;
