-- The journal of akka-persistence-jdbc 5.2.1, the offsets of akka-projection-jdbc 1.4.0, and the audit
-- tables. They are created in the connection's currentSchema.

CREATE TABLE event_journal (
  ordering BIGSERIAL UNIQUE,
  persistence_id VARCHAR(255) NOT NULL,
  sequence_number BIGINT NOT NULL,
  deleted BOOLEAN DEFAULT FALSE NOT NULL,
  writer VARCHAR(255) NOT NULL,
  write_timestamp BIGINT,
  adapter_manifest VARCHAR(255),
  event_ser_id INTEGER NOT NULL,
  event_ser_manifest VARCHAR(255) NOT NULL,
  event_payload BYTEA NOT NULL,
  meta_ser_id INTEGER,
  meta_ser_manifest VARCHAR(255),
  meta_payload BYTEA,
  -- Prevents two instances of an entity from writing the same event.
  PRIMARY KEY (persistence_id, sequence_number)
);

CREATE TABLE event_tag (
  event_id BIGINT NOT NULL REFERENCES event_journal (ordering) ON DELETE CASCADE,
  tag VARCHAR(255) NOT NULL,
  PRIMARY KEY (event_id, tag)
);
-- Projections read the events of one tag, starting at an offset.
CREATE INDEX event_tag_tag_idx ON event_tag (tag, event_id);

CREATE TABLE snapshot (
  persistence_id VARCHAR(255) NOT NULL,
  sequence_number BIGINT NOT NULL,
  created BIGINT NOT NULL,
  snapshot_ser_id INTEGER NOT NULL,
  snapshot_ser_manifest VARCHAR(255) NOT NULL,
  snapshot_payload BYTEA NOT NULL,
  meta_ser_id INTEGER,
  meta_ser_manifest VARCHAR(255),
  meta_payload BYTEA,
  PRIMARY KEY (persistence_id, sequence_number)
);

CREATE TABLE durable_state (
  global_offset BIGSERIAL,
  persistence_id VARCHAR(255) NOT NULL PRIMARY KEY,
  revision BIGINT NOT NULL,
  state_payload BYTEA NOT NULL,
  state_serial_id INTEGER NOT NULL,
  state_serial_manifest VARCHAR(255),
  tag VARCHAR(255),
  state_timestamp BIGINT NOT NULL
);
CREATE INDEX state_tag_idx ON durable_state (tag);
CREATE INDEX state_global_offset_idx ON durable_state (global_offset);

CREATE TABLE akka_projection_offset_store (
  projection_name VARCHAR(255) NOT NULL,
  projection_key VARCHAR(255) NOT NULL,
  current_offset VARCHAR(255) NOT NULL,
  manifest VARCHAR(32) NOT NULL,
  mergeable BOOLEAN NOT NULL,
  last_updated BIGINT NOT NULL,
  PRIMARY KEY (projection_name, projection_key)
);

CREATE TABLE akka_projection_management (
  projection_name VARCHAR(255) NOT NULL,
  projection_key VARCHAR(255) NOT NULL,
  paused BOOLEAN NOT NULL,
  last_updated BIGINT NOT NULL,
  PRIMARY KEY (projection_name, projection_key)
);

-- One row: the fabric that this journal belongs to.
CREATE TABLE authority (
  only_row BOOLEAN DEFAULT TRUE PRIMARY KEY CHECK (only_row),
  fabric VARCHAR(255) NOT NULL,
  active VARCHAR(255) -- the only node that may change authority_file
);

-- The encrypted files of the authority directory, if its nodes share it.
CREATE TABLE authority_file (
  ordering BIGSERIAL PRIMARY KEY,
  path VARCHAR(1024) NOT NULL,
  appended BOOLEAN NOT NULL,
  content BYTEA NOT NULL
);
CREATE INDEX authority_file_path ON authority_file (path);

-- The cloud nodes that opened this journal, and when each was last a member of the cluster.
CREATE TABLE authority_node (
  node VARCHAR(255) NOT NULL PRIMARY KEY,
  alone BOOLEAN NOT NULL,
  opened_at TIMESTAMP WITH TIME ZONE NOT NULL,
  last_member TIMESTAMP WITH TIME ZONE
);

-- Projections fill the following tables, which can be rebuilt from the journal.

-- One row for each journaled event.
CREATE TABLE history (
  kind VARCHAR(16) NOT NULL,
  entity VARCHAR(255) NOT NULL,
  sequence_number BIGINT NOT NULL,
  event VARCHAR(32) NOT NULL,
  message VARCHAR NOT NULL,
  -- The time on the fabric's hybrid logical clock: milliseconds, and a count within one millisecond.
  happened BIGINT NOT NULL,
  hlc_count INTEGER NOT NULL,
  node_time BIGINT,
  received_at BIGINT NOT NULL,
  reporter VARCHAR(255),
  cause VARCHAR,
  details VARCHAR NOT NULL,
  -- Each event is recorded once.
  PRIMARY KEY (kind, entity, sequence_number)
);
CREATE INDEX history_time_idx ON history (happened DESC);
CREATE INDEX history_happened_idx
  ON history (kind, entity, happened DESC, hlc_count DESC, sequence_number DESC);

-- The interval in which each part of an entity had a value. For tree_node, see RelationalIntervalTree.
CREATE TABLE audit_fact (
  kind VARCHAR(16) NOT NULL,
  entity VARCHAR(255) NOT NULL,
  part VARCHAR(300) NOT NULL,
  begins BIGINT NOT NULL,
  ends BIGINT NOT NULL,
  tree_node BIGINT NOT NULL,
  fact VARCHAR,
  PRIMARY KEY (kind, entity, part, begins)
);
CREATE INDEX audit_fact_begins_idx ON audit_fact (tree_node, begins);
CREATE INDEX audit_fact_ends_idx ON audit_fact (tree_node, ends);

-- The entity that has each name, and the time since which it has had the name.
CREATE TABLE entity_name (
  kind VARCHAR(16) NOT NULL,
  name VARCHAR(255) NOT NULL,
  entity VARCHAR(255) NOT NULL,
  since BIGINT NOT NULL,
  PRIMARY KEY (name, kind)
);
