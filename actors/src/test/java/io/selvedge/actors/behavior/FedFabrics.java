// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.authority.Authority;
import io.selvedge.actors.authority.Wishes;
import io.selvedge.actors.persistence.Journal;
import io.selvedge.model.Payload;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.SignedRecord;
import java.sql.SQLException;
import java.util.Collection;
import java.util.List;
import java.util.TreeMap;

/**
 * Converts test fabrics to the input of an {@link IntentReconciler}, and reads the resulting records and journal events.
 */
public final class FedFabrics {
    private FedFabrics() {}

    public static IntentReconciler.Wish wish(Wishes wishes) {
        Authority.Wish wish = wishes.wish();
        var keys = new TreeMap<String, NodeKeys>();
        wish.registrations()
                .forEach((name, pair) ->
                        keys.put(name, new NodeKeys(pair.recordKey(), pair.ikeKey())));
        return new IntentReconciler.Wish(wish.intent(), keys, wish.localRoutes());
    }

    static <P extends Payload> List<P> said(Collection<SignedRecord> records, Class<P> type) {
        return records.stream()
                .map(record -> record.statement().map(DecodedRecord::payload).orElseThrow())
                .filter(type::isInstance)
                .map(type::cast)
                .toList();
    }

    static long events(Journal journal) throws SQLException {
        return count(
                journal,
                "SELECT count(*) FROM event_journal WHERE persistence_id NOT LIKE '/sharding%'");
    }

    static long count(Journal journal, String sql) throws SQLException {
        try (var connection = journal.reads().getConnection();
                var statement = connection.createStatement();
                var rows = statement.executeQuery(sql)) {
            rows.next();
            return rows.getLong(1);
        }
    }
}
