// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import io.selvedge.model.Cidr;
import io.selvedge.plan.Plan;
import io.selvedge.replication.trust.View;
import java.util.SortedMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What keeps a node from being what its records say, in words that tell what to do. */
public record ConfigFaults(Faults faults) {
    private static final Logger LOG = LoggerFactory.getLogger(ConfigFaults.class);

    /** The last plan stays, if the records lead to none. */
    public void ofPlan(@Nullable RuntimeException why) {
        if (why == null) {
            faults.clear("plan");
        } else {
            LOG.atError().setCause(why).log("no plan for what the records say");
            faults.say("plan", "the records lead to no plan, so the last one stays: " + why);
        }
    }

    /**
     * The host's own network may lie in the fabric's.
     *
     * @param prefixes of the host, each with the one of the fabric that it shares addresses with
     */
    public void ofUnderlay(SortedMap<Cidr, Cidr> prefixes) {
        if (prefixes.isEmpty()) {
            faults.clear("underlay");
            return;
        }
        var overlaps =
                prefixes.entrySet().stream()
                        .map(each -> each.getKey() + " in " + each.getValue())
                        .collect(Collectors.joining(", "));
        faults.say(
                "underlay",
                "this host's own network lies in the fabric's (%s), where no node of the"
                                .formatted(overlaps)
                        + " fabric can be reached from here: renumber one of the two, or"
                        + " set fabricCIDR before a fabric begins");
    }

    /** The kernel may have no IPv6, and the node be granted an address of it. */
    public void ofAddress(View view, Plan plan) {
        var own = view.grant(plan.self());
        if (own != null
                && view.settings() != null
                && own.payload().fabricAddress().isV6()
                && plan.ownAddress() == null) {
            faults.say(
                    "address",
                    "this machine has no IPv6, and the fabric's nodes have addresses of it"
                            + " (fabricCIDR): switch it on, with 'sysctl -w"
                            + " net.ipv6.conf.all.disable_ipv6=0', and restart the node");
        } else {
            faults.clear("address");
        }
    }
}
