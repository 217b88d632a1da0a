#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# H2 2.4.240: With an index on (tag, event), a poll for new events reads all events of the tag.
#
# Akka Persistence JDBC stores tags in a separate table, and restricts the offset on one side of a join. H2 does
# not propagate the range to the other side and prefers the index on (tag, event). A poll for ten new events
# therefore becomes slower as the journal grows.
#
# > without the index: 12 rows scanned first
# > with the index: 1001 rows scanned first
set -euo pipefail
self=$(realpath "$0") folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
"${self%/*}/../mvnw" -q -Dmaven.repo.local="$folder" \
  org.apache.maven.plugins:maven-dependency-plugin:3.9.0:get -Dartifact=com.h2database:h2:2.4.240

scanned() {
  java -cp com/h2database/h2/2.4.240/h2-2.4.240.jar org.h2.tools.Shell -url jdbc:h2:mem: -user '' -password '' -sql "
    CREATE TABLE events (entity INT PRIMARY KEY, place BIGINT UNIQUE);
    CREATE TABLE tags (event BIGINT, tag VARCHAR(9), PRIMARY KEY (event, tag));
    INSERT INTO events SELECT x, x FROM SYSTEM_RANGE(1, 20000);
    INSERT INTO tags SELECT x, 'tag' || MOD(x, 20) FROM SYSTEM_RANGE(1, 20000);
    $1
    ANALYZE;
    EXPLAIN ANALYZE SELECT * FROM events, tags
      WHERE place = event AND tag = 'tag1' AND place > 19990 AND place <= 20000 ORDER BY place" |
    grep -oP 'scanCount: \K\d+' | sed -n '1s/$/ rows scanned first/p'
}
diff <(sed -n 's/^# > //p' "$self") - <<END
without the index: $(scanned '')
with the index: $(scanned 'CREATE INDEX ON tags (tag, event);')
END
