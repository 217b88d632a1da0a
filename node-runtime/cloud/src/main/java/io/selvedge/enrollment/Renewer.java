// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordKey;
import io.selvedge.node.NodeAuthority;
import io.selvedge.node.renewal.Renewal;
import io.selvedge.pki.CertificateAuthority;
import io.selvedge.pki.Certificates;
import io.selvedge.pki.IkeKeys;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Renews node certificates when their {@link Lifetime} or a {@link CaRollover} requires it. Only renewals that a node has confirmed are stored on disk, and all others are repeated. Not thread-safe; blocks while it waits for nodes.
 */
public final class Renewer {
    /**
     * The maximum number of renewals per round. Each renewal costs several signature operations on both nodes.
     */
    private static final int AT_ONCE = 32;

    private final AuthorityFolder authority;
    private final CaRollover rollover;
    private final Lifetime lifetime;
    private final NodeAuthority.Courier courier;
    private final Path enrolment;
    private final Map<RecordKey, Instant> ends = new HashMap<>();
    private boolean isChecked;

    /**
     * Creates a renewer.
     * @param enrolment the enrollment directory of the local node
     */
    public Renewer(
            AuthorityFolder authority,
            Lifetime lifetime,
            NodeAuthority.Courier courier,
            Path enrolment) {
        this.authority = authority;
        this.rollover = new CaRollover(authority);
        this.lifetime = lifetime;
        this.courier = courier;
        this.enrolment = enrolment;
    }

    /**
     * Renews the due certificates of reachable nodes, and advances a CA rollover if all nodes have completed its current step.
     * @param granted supplies the current grants of all nodes in the fabric
     * @return the responses of the nodes that rejected their renewal, by node name
     */
    public SortedMap<String, String> round(
            Supplier<List<NodeGrant>> granted, Predicate<String> inReach, Instant now)
            throws IOException {
        rollover.settle();
        var step = rollover.step();
        var due = new ArrayList<NodeGrant>();
        for (var node : granted.get()) {
            if (inReach.test(node.name())
                    && (rollover.waitsFor(node, step)
                            || lifetime.isDue(end(node), node.recordKey().hashCode(), now))) {
                due.add(node);
            }
        }
        if (!isChecked || !due.isEmpty()) {
            rollover.requireBelievedBy(enrolment);
            isChecked = true;
        }
        Collections.shuffle(due); // Shuffle, so that unresponsive nodes cannot starve the others.
        var refusals =
                due.isEmpty()
                        ? new TreeMap<String, String>()
                        : renew(due.subList(0, Math.min(due.size(), AT_ONCE)), step, now);
        if (step != CaRollover.Step.NONE) {
            var all = granted.get();
            if (!all.isEmpty() && all.stream().noneMatch(node -> rollover.waitsFor(node, step))) {
                rollover.advance();
            }
        }
        return refusals;
    }

    private record Sent(
            NodeGrant node,
            X509Certificate certificate,
            String receipt,
            CompletableFuture<String> answer) {}

    private SortedMap<String, String> renew(
            List<NodeGrant> nodes, CaRollover.Step step, Instant now) throws IOException {
        var trusted = rollover.trusted();

        var all = new ArrayList<Sent>();
        for (var node : nodes) {
            var certificate =
                    authority.issue(
                            node, new CertificateAuthority.Validity(now, lifetime.endFrom(now)));
            var line =
                    new Renewal(certificate, trusted).line(authority.signer(), authority.issuer());
            all.add(
                    new Sent(
                            node,
                            certificate,
                            Renewal.receipt(line),
                            courier.deliver(node.fabricAddress(), line)
                                    .exceptionally(_ -> "")
                                    .toCompletableFuture()));
        }
        var refusals = new TreeMap<String, String>();
        for (var sent : all) {
            var answer = sent.answer().join();
            if (answer.equals(sent.receipt())) {
                authority.keep(sent.node().name(), sent.certificate());
                ends.remove(sent.node().recordKey());
                rollover.made(sent.node(), step);
            } else if (!answer.isEmpty()) {
                refusals.put(
                        sent.node().name(), "%.200s".formatted(answer).replaceAll("[^ -~]", "?"));
            }
        }
        return refusals;
    }

    private Instant end(NodeGrant node) throws IOException {
        var end = ends.get(node.recordKey());
        if (end == null) {
            end =
                    authority
                            .certificateOf(node.name())
                            .filter(kept ->
                                    IkeKeys.ikeKey(kept.getPublicKey()).equals(node.ikeKey()))
                            .map(kept -> kept.getNotAfter().toInstant())
                            .orElse(Certificates.NEVER);
            ends.put(node.recordKey(), end);
        }
        return end;
    }
}
