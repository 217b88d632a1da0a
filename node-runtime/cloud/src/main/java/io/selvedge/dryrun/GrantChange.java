// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dryrun;

import io.selvedge.dryrun.Forecast.NodeChange;
import io.selvedge.dryrun.Forecast.Turn;
import io.selvedge.model.Payload.NodeGrant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Describes the difference between two versions of a node's grant for users.
 */
final class GrantChange {
    private GrantChange() {}

    /**
     * Compares two grants, either of which may be null. Returns null if there is no user-visible difference.
     */
    static @Nullable NodeChange of(@Nullable NodeGrant was, @Nullable NodeGrant will) {
        if (will == null) {
            return was == null ? null : new NodeChange(Turn.GOES, was.name(), "");
        }
        if (was == null) {
            var says =
                    "%s at site %s, pod CIDRs %s"
                            .formatted(texts(will.roles()), will.site(), texts(will.podCidrs()));
            return new NodeChange(Turn.COMES, will.name(), says);
        }
        var says = new ArrayList<String>();
        turn(says, "name", was.name(), will.name());
        turn(says, "roles", texts(was.roles()), texts(will.roles()));
        turn(says, "site", was.site(), will.site());
        turn(says, "zone", was.zone(), will.zone());
        turn(says, "region", was.region(), will.region());
        turn(says, "pods", texts(was.podCidrs()), texts(will.podCidrs()));
        turn(says, "addresses", texts(was.publicAddresses()), texts(will.publicAddresses()));
        turn(says, "port", port(was), port(will));
        return says.isEmpty()
                ? null
                : new NodeChange(Turn.CHANGES, will.name(), String.join(", ", says));
    }

    private static String port(NodeGrant grant) {
        return grant.publicPort() == 0 ? "" : Integer.toString(grant.publicPort());
    }

    private static void turn(List<String> says, String what, String was, String will) {
        if (!was.equals(will)) {
            says.add(
                    "%s %s (was %s)"
                            .formatted(
                                    what,
                                    will.isEmpty() ? "none" : will,
                                    was.isEmpty() ? "none" : was));
        }
    }

    private static String texts(Collection<?> values) {
        return String.join(",", values.stream().map(String::valueOf).toList());
    }
}
