// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.explain.Explainer;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudNetwork;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Subject;
import io.selvedge.node.diagnostics.DiagnosticsService.Problem;
import io.selvedge.node.diagnostics.PeerRequest.Echo;
import io.selvedge.node.status.StatusRegistry.Decided;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Runs pings from the pod network of one node to a pod of another node, delegating to the source node if it is remote. Thread-safe.
 */
final class Pings {
    private static final String PROBLEM = "problem";
    private static final String MILLISECONDS = "milliseconds";

    /**
     * The packet counts of the successive rounds of a connectivity check. One reply is conclusive, but one lost packet is not.
     */
    private static final List<Integer> LOOKS = List.of(1, 2);

    private final RemoteNodeClient others;
    private final DiagnosticsService.Pods pods;
    private final NodeNameResolver meant;

    /**
     * The running connectivity checks. Identical concurrent requests share one check, because a node only handles a few queries at a time.
     */
    private final Map<Look, CompletableFuture<Optional<Boolean>>> looking = new HashMap<>();

    private record Look(Subject from, IpAddress target) {}

    Pings(RemoteNodeClient others, DiagnosticsService.Pods pods, NodeNameResolver meant) {
        this.others = others;
        this.pods = pods;
        this.meant = meant;
    }

    /**
     * Runs a ping and returns the result in the format of {@code ping.schema.json}.
     */
    Map<String, @Nullable Object> ping(Decided decided, String from, String to, int count) {
        var one = meant.node(decided, from);
        var other = meant.node(decided, to);
        var self = decided.plan().self();
        if (!one.equals(self) && !DiagnosticsService.isCloud(decided, self)) {
            throw new Problem(
                    403,
                    ("%s only accepts ping requests from cloud nodes: run the" + " command on a cloud node")
                            .formatted(DiagnosticsService.name(decided, one)));
        }
        var named = Explainer.address(to);
        var target = named == null ? target(decided, one, other) : named;
        var told = ask(decided, one, new Echo(target, count));
        if (!told.text(PROBLEM).isEmpty()) {
            throw new Problem(503, told.text(PROBLEM));
        }
        var body = new LinkedHashMap<String, @Nullable Object>();
        body.put("from", DiagnosticsService.name(decided, one));
        body.put("to", DiagnosticsService.name(decided, other));
        body.put("address", target.toString());
        body.put(MILLISECONDS, told.numbers(MILLISECONDS));
        return body;
    }

    /**
     * Checks whether packets currently pass between two nodes. The result is empty if the check cannot be run.
     */
    CompletableFuture<Optional<Boolean>> look(Decided decided, Subject one, Subject other) {

        var self = decided.plan().self();
        var from = other.equals(self) ? other : one;
        return look(decided, from, target(decided, from, from.equals(one) ? other : one));
    }

    /**
     * Checks whether an address answers pings from the pod network of the given node. The result is empty if the check cannot be run.
     */
    synchronized CompletableFuture<Optional<Boolean>> look(
            Decided decided, Subject from, IpAddress target) {
        looking.values().removeIf(CompletableFuture::isDone);
        Executor apart = work -> Thread.ofVirtual().name("look").start(work);
        return looking.computeIfAbsent(
                        new Look(from, target),
                        _ ->
                                CompletableFuture.supplyAsync(
                                        () -> answers(decided, from, target), apart))
                .copy();
    }

    private Optional<Boolean> answers(Decided decided, Subject from, IpAddress target) {
        var self = decided.plan().self();
        if (!from.equals(self) && !DiagnosticsService.isCloud(decided, self)) {
            return Optional.empty();
        }
        for (var look : LOOKS) {
            var told = ask(decided, from, new Echo(target, look));
            if (!told.text(PROBLEM).isEmpty()) {
                return Optional.empty();
            }
            if (told.numbers(MILLISECONDS).stream().anyMatch(each -> each >= 0)) {
                return Optional.of(true);
            }
        }
        return Optional.of(false);
    }

    /**
     * Sends echo requests from the local node, and returns the round-trip times or a problem as JSON fields.
     */
    Map<String, Object> echo(Decided decided, Echo request) {
        var own = DiagnosticsService.grant(decided, decided.plan().self());
        var address = request.to();
        if (Explainer.find(decided.view(), address.toString()) == null
                && cloud(decided).pods().stream().noneMatch(pods -> pods.contains(address))) {
            return Map.of(
                    PROBLEM,
                    ("%s does not know a node or pod with the address %s: the two" + " nodes share no Community")
                            .formatted(own.name(), address));
        }
        try {
            var source =
                    own.podCidrs().isEmpty() || cloud(decided).attaches(own)
                            ? Cidr.gatewayFor(address, own.podCidrs()).orElse(own.fabricAddress())
                            : null;
            return Map.of(MILLISECONDS, pods.echo(source, address, request.count()));
        } catch (IOException failed) {
            return Map.of(PROBLEM, own.name() + " failed to send the pings: " + failed.getMessage());
        }
    }

    private UntrustedReply ask(Decided decided, Subject from, Echo request) {
        return from.equals(decided.plan().self())
                ? new UntrustedReply(echo(decided, request))
                : others.ask(
                                decided,
                                from,
                                request,
                                answer -> answer,
                                why ->
                                        new UntrustedReply(
                                                Map.of(
                                                        PROBLEM,
                                                        DiagnosticsService.name(decided, from)
                                                                + " "
                                                                + why)))
                        .toCompletableFuture()
                        .join();
    }

    /**
     * Returns the address of the destination node's probe pod, or its fabric address if no probe address is usable.
     */
    private static IpAddress target(Decided decided, Subject from, Subject to) {
        var there = DiagnosticsService.grant(decided, to);
        var here = DiagnosticsService.grant(decided, from).podCidrs();
        return cloud(decided).probes(there).stream()
                .filter(probe -> here.stream().anyMatch(own -> own.isV6() == probe.isV6()))
                .findFirst()
                .orElse(there.fabricAddress());
    }

    private static CloudNetwork cloud(Decided decided) {
        var settings = decided.view().settings();
        return settings == null ? CloudNetwork.NONE : settings.payload().cloud();
    }
}
