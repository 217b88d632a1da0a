-- H2 writes to disk whenever it has used up its reserved sequence numbers, by default after 32
-- events. A crash skips the unused numbers, and the projections skip such a gap after a few polls.
ALTER TABLE event_journal ALTER COLUMN ordering SET CACHE 1000;
