// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import io.selvedge.model.IpAddress;
import io.selvedge.model.LocalPods;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.Subject;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An endpoint of a service as one node believes it: what the API said, and what its own node says
 * against that.
 *
 * @param pod with its address, and in the condition that counts
 * @param claim of its node, where that changes anything
 */
public record Candidate(ServiceSpec.Pod pod, IpAddress address, LocalPods.@Nullable Entry claim) {
    public boolean isGone() {
        return claim != null && claim.claim() == LocalPods.Claim.GONE;
    }

    /** All of a service, those that are gone too. */
    static List<Candidate> of(
            ServiceSpec spec, Map<Subject, List<LocalPods.Entry>> claims, EndpointLocality around) {
        var all = new ArrayList<Candidate>();
        for (var pod : spec.pods()) {
            var said =
                    pod.node() == null
                            ? List.<LocalPods.Entry>of()
                            : claims.getOrDefault(pod.node(), List.of());
            var own = said.stream().filter(entry -> lists(pod, entry)).toList();
            if (own.isEmpty() && pod.address() != null) {
                all.add(new Candidate(pod, pod.address(), null));
            }
            own.forEach(entry -> all.add(corrected(pod, entry)));
        }
        claims.forEach((node, said) -> {
            for (var entry : said) {
                if (entry.claim() == LocalPods.Claim.READY
                        && spec.pods().stream()
                                .noneMatch(pod -> node.equals(pod.node()) && lists(pod, entry))
                        && mayAdd(spec, node, around)) {
                    all.add(added(spec, node, entry, around));
                }
            }
        });
        return all;
    }

    private static boolean lists(ServiceSpec.Pod pod, LocalPods.Entry entry) {
        return pod.name().equals(entry.pod())
                && (pod.address() == null || pod.address().equals(entry.address()));
    }

    private static Candidate corrected(ServiceSpec.Pod pod, LocalPods.Entry entry) {
        var condition =
                switch (entry.claim()) {
                    case RUNNING -> pod.traits().condition();
                    case READY -> ServiceSpec.Condition.READY;
                    case UNREADY, GONE -> ServiceSpec.Condition.UNREADY;
                };
        boolean differs =
                condition != pod.traits().condition() || entry.claim() == LocalPods.Claim.GONE;
        return new Candidate(
                new ServiceSpec.Pod(
                        pod.node(), pod.name(), entry.address(), pod.traits().in(condition)),
                entry.address(),
                differs ? entry : null);
    }

    /** Else one stolen edge could answer for any service of its Community. */
    private static boolean mayAdd(ServiceSpec spec, Subject node, EndpointLocality around) {
        var claimant = around.grant(node);
        return node.equals(around.self())
                || (claimant != null
                        && spec.pods().stream()
                                .map(pod -> around.grant(pod.node()))
                                .anyMatch(other ->
                                        other != null && other.site().equals(claimant.site())));
    }

    /** As the API will say it: hinted as the others are, listening as its namesake did. */
    private static Candidate added(
            ServiceSpec spec, Subject node, LocalPods.Entry entry, EndpointLocality around) {
        var grant = Objects.requireNonNull(around.grant(node), "pods without a grant");
        var like =
                spec.pods().stream()
                        .filter(pod -> pod.name().equals(entry.pod()))
                        .findFirst()
                        .map(ServiceSpec.Pod::traits)
                        .orElse(ServiceSpec.Traits.PLAIN);
        boolean forNodes = spec.pods().stream().anyMatch(pod -> !pod.traits().forNodes().isEmpty());
        boolean forZones =
                !grant.zone().isEmpty()
                        && spec.pods().stream().anyMatch(pod -> !pod.traits().forZones().isEmpty());
        var traits =
                new ServiceSpec.Traits(
                        ServiceSpec.Condition.READY,
                        grant.zone(),
                        like.hostname(),
                        forNodes ? List.of(grant.name()) : List.of(),
                        forZones ? List.of(grant.zone()) : List.of(),
                        like.targets());
        return new Candidate(
                new ServiceSpec.Pod(node, entry.pod(), entry.address(), traits),
                entry.address(),
                entry);
    }
}
