// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dryrun;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.model.Bytes;
import io.selvedge.model.IkeKey;
import io.selvedge.model.Intent;
import io.selvedge.model.RecordKey;
import io.selvedge.model.Role;
import io.selvedge.plan.HostConfig;
import io.selvedge.replication.record.Sha256;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Predicts the effect of changing the intent. Applies the current and the proposed intent to an in-memory authority, and compares the resulting node plans. Changes that the real fabric has not yet applied for the current intent are therefore not included.
 */
public final class WhatIf {
    private WhatIf() {}

    /**
     * Computes the effect of replacing the current intent with the proposed one.
     * @param now the current intent, or null if there is none yet
     * @param machines supplies the host configuration of a node with the given roles
     */
    public static Forecast of(
            FabricSnapshot ground,
            @Nullable Intent now,
            Intent then,
            Function<Set<Role>, HostConfig> machines) {
        var unenrolled = new TreeSet<>(then.nodes().keySet());
        if (now != null) {
            unenrolled.addAll(now.nodes().keySet());
        }
        unenrolled.removeAll(ground.keys().keySet());
        unenrolled.removeAll(ground.granted());
        var keys = new TreeMap<>(ground.keys());
        unenrolled.forEach(node -> keys.put(node, madeUp(node)));

        var rehearsal = new DryRunAuthority(ground);
        var before = now == null ? rehearsal.before() : rehearsal.play(now, keys);
        var after = rehearsal.play(then, keys);
        var problems = new TreeSet<>(after.problems());
        problems.removeAll(before.problems());
        unenrolled.retainAll(then.nodes().keySet());
        return new PlanChanges(before.view(), after.view(), machines)
                .forecast(unenrolled, problems);
    }

    /**
     * Returns placeholder keys for a node that is not enrolled. They are unique per node, because the authority does not grant the same key twice.
     */
    private static NodeKeys madeUp(String node) {
        var digest = Sha256.of(Bytes.of(node.getBytes(StandardCharsets.UTF_8)));
        return new NodeKeys(new RecordKey(digest), new IkeKey(digest));
    }
}
