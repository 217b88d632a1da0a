// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.report;

import io.selvedge.model.Report;
import io.selvedge.model.Report.Inventory;
import io.selvedge.model.Subject;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Splits a node's peer list into inventory reports that each fit into one datagram and together cover the whole range of subjects.
 */
final class PeerListChunker {
    private static final int LETTERS_MAX = 900;

    private PeerListChunker() {}

    static List<Report> of(SortedMap<Subject, ?> peers) {
        var last = behind(null, peers);
        var all = new ArrayList<Report>(List.of(last));
        while (!last.open()) {
            last = behind(last.peers().last(), peers);
            all.add(last);
        }
        return all;
    }

    static Inventory behind(@Nullable Subject after, SortedMap<Subject, ?> peers) {
        var some = new TreeSet<Subject>();
        int letters = 0;
        for (var peer : (after == null ? peers : peers.tailMap(after)).keySet()) {
            letters += peer.toString().length();
            if (some.size() == Inventory.PEERS_MAX || (!some.isEmpty() && letters > LETTERS_MAX)) {
                return new Inventory(after, some, false);
            }
            if (!peer.equals(after)) {
                some.add(peer);
            }
        }
        return new Inventory(after, some, true);
    }
}
