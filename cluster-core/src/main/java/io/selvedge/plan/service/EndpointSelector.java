// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import io.selvedge.model.IpAddress;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.ServiceSpec.Condition;
import io.selvedge.model.ServiceSpec.Distribution;
import io.selvedge.model.ServiceSpec.Nearness;
import io.selvedge.plan.service.EndpointLocality.Way;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Predicate;

/**
 * Selects the Service endpoints that receive new connections on one node, and records why each other endpoint is excluded. It first removes endpoints that cannot or must not be used. It then applies each preference in turn, skipping a preference that would leave no endpoint. An endpoint that is known to be down is therefore never selected while a working one is reachable.
 */
public final class EndpointSelector {
    /**
     * The latency threshold for excluding an endpoint as too far away, in doublings of the round-trip time of the nearest endpoint.
     */
    static final int FAR = 2;

    private final ServiceSpec spec;
    private final EndpointLocality around;
    private final List<Judged> judged = new ArrayList<>();
    private final List<Judged> left = new ArrayList<>();
    private Rule rule = Rule.ALL;

    /**
     * The outcome of endpoint selection: {@code CHOSEN}, or the reason why the endpoint receives no new connections.
     */
    public enum Verdict {
        CHOSEN,
        GONE,
        UNREADY,
        OUT_OF_REACH,
        NOT_LOCAL,
        DEAD,
        DRAINING,
        UNENCRYPTED,
        SHAKY,
        FAR,
        NOT_NEAREST;

        /**
         * Returns whether existing flows to an excluded endpoint may continue.
         */
        boolean lingers() {
            return switch (this) {
                case DRAINING, UNENCRYPTED, SHAKY, FAR, NOT_NEAREST -> true;
                case CHOSEN, GONE, UNREADY, OUT_OF_REACH, NOT_LOCAL, DEAD -> false;
            };
        }
    }

    /**
     * The traffic policy, topology hint or topology level that determined the selection.
     */
    public enum Rule {
        LOCAL_POLICY,
        NODE_HINTS,
        ZONE_HINTS,
        NODE,
        SITE,
        ZONE,
        REGION,
        ALL
    }

    /**
     * An endpoint with its route and the outcome of the selection.
     * @param to the destination address for packets to the endpoint
     */
    public record Judged(
            Candidate candidate, Way way, IpAddress to, PeerLink link, Verdict verdict) {
        private ServiceSpec.Traits traits() {
            return candidate.pod().traits();
        }
    }

    /**
     * Runs the selection.
     * @param local whether only endpoints on the local node may be selected
     */
    EndpointSelector(
            ServiceSpec spec, List<Candidate> candidates, boolean local, EndpointLocality around) {
        this.spec = spec;
        this.around = around;
        for (var candidate : candidates) {
            var route = around.route(candidate.pod().node(), candidate.address());
            left.add(new Judged(candidate, route.way(), route.to(), route.link(), Verdict.CHOSEN));
        }
        var ready = left.stream().filter(EndpointSelector::isReady).toList();
        require(each -> !each.candidate().isGone(), Verdict.GONE);
        require(each -> each.traits().condition() != Condition.UNREADY, Verdict.UNREADY);
        require(each -> each.way() != Way.NONE, Verdict.OUT_OF_REACH);
        require(each -> !local || each.way() == Way.HERE, Verdict.NOT_LOCAL);
        boolean nearest = spec.distribution() == Distribution.NEAREST && !local;
        require(
                each -> !nearest || steps().stream().anyMatch(step -> shares(step, each)),
                Verdict.NOT_NEAREST);
        require(each -> each.link().state() != PeerLink.State.DEAD, Verdict.DEAD);
        prefer(each -> each.link().state() != PeerLink.State.FALLEN, Verdict.DEAD);
        prefer(EndpointSelector::isReady, Verdict.DRAINING);
        prefer(each -> each.way() != Way.UNDERLAY, Verdict.UNENCRYPTED);
        prefer(each -> each.link().state() == PeerLink.State.SOUND, Verdict.SHAKY);
        if (local) {
            rule = Rule.LOCAL_POLICY;
        } else if (nearest) {
            preferNearest();
        } else if (left.stream().allMatch(EndpointSelector::isReady)) {
            preferHinted(ready);
        }
        judged.addAll(0, left);
    }

    public Rule rule() {
        return rule;
    }

    /**
     * Returns all endpoints with their verdicts, the selected ones first.
     */
    public List<Judged> judged() {
        return Collections.unmodifiableList(judged);
    }

    private List<Nearness> steps() {
        var steps = spec.options().nearness();
        return steps.isEmpty() ? List.of(Nearness.values()) : steps;
    }

    private void preferNearest() {
        preferQuick();
        for (var step : steps()) {
            if (prefer(each -> shares(step, each), Verdict.NOT_NEAREST)) {
                rule = Rule.valueOf(step.name());
                return;
            }
        }
    }

    /**
     * Applies topology hints as specified in KEP-3015. Node or zone hints are used only if every ready endpoint has them and at least one hint matches this node.
     */
    private void preferHinted(List<Judged> ready) {
        if (ready.stream().noneMatch(each -> each.traits().forNodes().isEmpty())
                && prefer(
                        each -> each.traits().forNodes().contains(around.own().name()),
                        Verdict.NOT_NEAREST)) {
            rule = Rule.NODE_HINTS;
        } else if (ready.stream().noneMatch(each -> each.traits().forZones().isEmpty())
                && prefer(
                        each -> each.traits().forZones().contains(around.own().zone()),
                        Verdict.NOT_NEAREST)) {
            rule = Rule.ZONE_HINTS;
        }
    }

    private void preferQuick() {
        int nearest = left.stream().mapToInt(each -> each.link().distance()).min().orElse(0);
        prefer(each -> each.link().distance() < nearest + FAR, Verdict.FAR);
    }

    private boolean shares(Nearness step, Judged each) {
        return around.shares(step, each.candidate().pod().node(), each.traits().zone());
    }

    private static boolean isReady(Judged each) {
        return each.traits().condition() == Condition.READY;
    }

    private boolean prefer(Predicate<Judged> better, Verdict others) {
        for (var each : left) {
            if (better.test(each)) {
                require(better, others);
                return true;
            }
        }
        return false;
    }

    private void require(Predicate<Judged> needed, Verdict others) {
        for (var all = left.iterator(); all.hasNext(); ) {
            var each = all.next();
            if (!needed.test(each)) {
                all.remove();
                judged.add(
                        new Judged(each.candidate(), each.way(), each.to(), each.link(), others));
            }
        }
    }
}
