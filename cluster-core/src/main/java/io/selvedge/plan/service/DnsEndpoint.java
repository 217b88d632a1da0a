// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import io.selvedge.model.ServiceSpec;
import io.selvedge.model.ServiceSpec.Condition;
import io.selvedge.model.ServiceSpec.Nearness;
import io.selvedge.plan.service.EndpointSelector.Verdict;
import java.util.Comparator;
import java.util.List;

/**
 * A Service endpoint with its rank in DNS answers. Unlike {@link EndpointSelector}, DNS omits only endpoints that are not ready and still lists unreachable ones, because the members of a StatefulSet must find each other during a network partition.
 * @param nearness the first topology level that the endpoint shares with this node; {@code ALL} if no topology preference applies
 */
public record DnsEndpoint(Candidate candidate, Verdict verdict, Nearness nearness) {
    /**
     * The verdicts from best to worst. Verdicts that exclude an endpoint from DNS answers come last.
     */
    private static final List<Verdict> RANKS =
            List.of(
                    Verdict.CHOSEN,
                    Verdict.SHAKY,
                    Verdict.DEAD,
                    Verdict.OUT_OF_REACH,
                    Verdict.DRAINING,
                    Verdict.UNREADY,
                    Verdict.GONE);

    /**
     * Orders endpoints from best to worst, by verdict and then by topological distance.
     */
    public static final Comparator<DnsEndpoint> ORDER =
            Comparator.comparingInt((DnsEndpoint each) -> RANKS.indexOf(each.verdict))
                    .thenComparing(DnsEndpoint::nearness);

    static DnsEndpoint of(
            Candidate candidate, ServiceSpec spec, boolean nearest, EndpointLocality around) {
        var pod = candidate.pod();
        var steps =
                !spec.options().nearness().isEmpty()
                        ? spec.options().nearness()
                        : nearest ? List.of(Nearness.values()) : List.<Nearness>of();
        return new DnsEndpoint(
                candidate,
                verdict(candidate, spec, around),
                steps.stream()
                        .filter(step -> around.shares(step, pod.node(), pod.traits().zone()))
                        .findFirst()
                        .orElse(Nearness.ALL));
    }

    /**
     * Returns whether the endpoint is included in DNS answers.
     */
    public boolean isNamed() {
        return RANKS.indexOf(verdict) <= RANKS.indexOf(Verdict.OUT_OF_REACH);
    }

    private static Verdict verdict(Candidate candidate, ServiceSpec spec, EndpointLocality around) {
        var condition = candidate.pod().traits().condition();
        if (candidate.isGone()) {
            return Verdict.GONE;
        }
        if (condition != Condition.READY && !spec.options().unreadyServe()) {
            return condition == Condition.DRAINING ? Verdict.DRAINING : Verdict.UNREADY;
        }
        var route = around.route(candidate.pod().node(), candidate.address());
        return route.way() == EndpointLocality.Way.NONE
                ? Verdict.OUT_OF_REACH
                : switch (route.link().state()) {
                    case SOUND -> Verdict.CHOSEN;
                    case SHAKY -> Verdict.SHAKY;
                    case FALLEN, DEAD -> Verdict.DEAD;
                };
    }
}
