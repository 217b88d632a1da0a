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
 * Tells what another intent would do: the authority is told both in memory, and what nodes would
 * plan is compared. So what a fabric has yet to do of the first is no part of the answer.
 */
public final class WhatIf {
    private WhatIf() {}

    /**
     * Foretells.
     *
     * @param now what is wanted; null where nothing is yet
     * @param machines what nodes of some roles have of their settings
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

    /** As nobody else has: the authority gives no key twice. */
    private static NodeKeys madeUp(String node) {
        var digest = Sha256.of(Bytes.of(node.getBytes(StandardCharsets.UTF_8)));
        return new NodeKeys(new RecordKey(digest), new IkeKey(digest));
    }
}
