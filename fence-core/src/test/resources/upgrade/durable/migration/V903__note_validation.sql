-- Reads the whole table, but blocks neither readers nor writers.
ALTER TABLE durable.work VALIDATE CONSTRAINT work_note_check;
