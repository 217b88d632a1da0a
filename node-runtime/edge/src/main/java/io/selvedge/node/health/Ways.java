// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.driver.Commands;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.IpResource.ProbePod;
import io.selvedge.plan.PeerPlan;
import io.selvedge.plan.Plan;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The ways by which packets prove that peers are reached.
 *
 * @param host runs programs on the node
 * @param pod runs programs in the probe pod
 */
record Ways(Commands host, Commands pod) {
    /** As pods' packets go, in each family that both ends have; else between the nodes. */
    List<Way> of(Plan plan, PeerPlan peer) {
        var ways = new ArrayList<Way>();
        for (var there : peer.pods()) {
            plan.cloud().gateways().stream()
                    .filter(own -> own.isV6() == there.isV6())
                    .forEach(own -> ways.add(new Way(new Probe(own, host), there)));
            ownPods(plan)
                    .filter(own -> own.isV6() == there.isV6())
                    .findFirst()
                    .ifPresent(own -> ways.add(new Way(new Probe(own, pod), there)));
        }
        return ways.isEmpty() ? List.of(ofNodes(plan, peer)) : ways;
    }

    /** Between their fabric addresses. */
    Way ofNodes(Plan plan, PeerPlan peer) {
        var own = Objects.requireNonNull(plan.ownAddress(), "peers without an own address");
        return new Way(new Probe(own, host), peer.address());
    }

    /** Whether a way is that of pods. */
    boolean isOfPods(Way way) {
        return way.from().commands().equals(pod);
    }

    private static Stream<IpAddress> ownPods(Plan plan) {
        return plan.ip().values().stream()
                .flatMap(planned ->
                        planned.resource() instanceof ProbePod(_, var cidrs)
                                ? cidrs.stream()
                                : Stream.of())
                .map(cidr -> Objects.requireNonNull(cidr.probe()));
    }
}
