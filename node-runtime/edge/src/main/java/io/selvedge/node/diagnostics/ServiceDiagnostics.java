// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static io.selvedge.model.EnumNames.kebab;

import io.selvedge.model.DidYouMean;
import io.selvedge.model.PeerLatencies;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.Subject;
import io.selvedge.node.services.ServiceController;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.node.status.SteadyClock;
import io.selvedge.plan.service.Candidate;
import io.selvedge.plan.service.EndpointSelector;
import io.selvedge.plan.service.EndpointSelector.Judged;
import io.selvedge.plan.service.Frontend;
import io.selvedge.plan.service.FrontendTable;
import io.selvedge.plan.service.PeerLink;
import io.selvedge.plan.service.ServicePlanner;
import io.selvedge.replication.service.Services;
import io.selvedge.replication.trust.View;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A node's account of where its connections to a service go, by {@code service.schema.json}. */
final class ServiceDiagnostics {
    /** An answer has to fit; the chosen ones come first. */
    private static final int ENDPOINTS_MAX = 100;

    private final View view;
    private final boolean besideKubeProxy;
    private int room = ENDPOINTS_MAX;

    private ServiceDiagnostics(View view, boolean besideKubeProxy) {
        this.besideKubeProxy = besideKubeProxy;
        this.view = view;
    }

    /**
     * The {@code namespace/name} that somebody means; a {@link DiagnosticsService.Problem} says who
     * else may be.
     */
    static String meant(Services services, String text) {
        var named =
                services.names()
                        .filter(id -> id.equals(text) || id.endsWith("/" + text))
                        .sorted()
                        .toList();
        if (named.size() == 1) {
            return named.getFirst();
        }
        if (!named.isEmpty()) {
            throw new DiagnosticsService.Problem(
                    400,
                    "several namespaces have a service %s: name one, as %s"
                            .formatted(text, named.getFirst()));
        }
        var near =
                DidYouMean.near(
                        text,
                        services.names()
                                .map(id ->
                                        text.contains("/") ? id : id.substring(id.indexOf('/') + 1))
                                .distinct()
                                .toList());
        throw new DiagnosticsService.Problem(
                404,
                "this node knows no service '%s'%s"
                        .formatted(
                                text,
                                near.isEmpty()
                                        ? ": see 'selvedge status'"
                                        : "; " + DidYouMean.question(near)));
    }

    /**
     * The node of a pod that belongs to some service, by its name or {@code namespace/name}; null
     * for none.
     */
    static @Nullable Subject nodeOf(Services services, String pod) {
        return services.names()
                .map(services::get)
                .filter(Objects::nonNull)
                .map(Services.Believed::spec)
                .flatMap(spec ->
                        spec.pods().stream()
                                .filter(each ->
                                        pod.equals(each.name())
                                                || pod.equals(
                                                        spec.namespace() + "/" + each.name())))
                .map(ServiceSpec.Pod::node)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    static Map<String, @Nullable Object> own(StatusRegistry board, View view, String service) {
        var serving = board.serving();
        var believed = serving.services().get(service);
        var around = serving.around();
        var planner =
                around == null
                        ? null
                        : new FrontendTable(serving.services(), around).planner(service);
        var notes = new ArrayList<String>();
        for (var said : List.of(board.faults(), board.notes())) {
            notes.addAll(Stream.ofNullable(said.standing().get(ServiceController.PART)).toList());
        }
        var ports = new ArrayList<Map<String, Object>>();
        if (believed == null) {
            notes.add("it has yet to hear of this service");
        } else if (planner == null) {
            notes.add(
                    "it has no rules for services: its pods are another CNI's, and a kube-proxy serves them");
        } else {
            var account =
                    new ServiceDiagnostics(
                            view, board.notes().standing().containsKey(ServiceController.PART));
            planner.choices().stream()
                    .filter(each -> each.entry().kind() != Frontend.Kind.NODE_PORT_OF_PEERS)
                    .forEach(each -> ports.add(account.port(each)));
            believed.spec().ports().forEach(port -> notes.addAll(notes(planner, port)));
            if (ports.isEmpty()) {
                notes.add(
                        believed.spec().clusterIps().isEmpty()
                                ? "it is headless: it has names, and no address to translate"
                                : "its addresses are of a family that this node's pods lack");
            }
        }
        var fields = new LinkedHashMap<String, @Nullable Object>();
        fields.put("version", believed == null ? "" : believed.version().toString());
        fields.put("podSource", serving.podSource());
        fields.put("notes", notes);
        fields.put("ports", ports);
        return fields;
    }

    private static List<String> notes(ServicePlanner planner, ServiceSpec.Port port) {
        var notes = new ArrayList<String>();
        if (planner.isWithheld(port)) {
            notes.add(
                    "nodePort %d is not served, since the node itself needs that port: take one from 30000 to 32767"
                            .formatted(port.nodePort()));
        }
        if (planner.isUnmatched(port)) {
            notes.add(
                    "no EndpointSlice has a port named '%s': name it as the Service does"
                            .formatted(port.name()));
        }
        return notes;
    }

    /** The same fields of what another node says. */
    static Map<String, @Nullable Object> of(UntrustedReply told) {
        var fields =
                new LinkedHashMap<String, @Nullable Object>(told.textsOf("version", "podSource"));
        fields.put("notes", told.texts("notes"));
        fields.put(
                "ports",
                told.objects("ports").stream()
                        .map(port -> {
                            var said = port.textsOf("at", "rule");
                            said.put("more", port.number("more"));
                            said.put(
                                    "endpoints",
                                    port.objects("endpoints").stream()
                                            .map(each ->
                                                    each.textsOf(
                                                            "pod", "node", "address", "verdict",
                                                            "why", "since"))
                                            .toList());
                            return said;
                        })
                        .toList());
        return fields;
    }

    private Map<String, Object> port(ServicePlanner.Chosen chosen) {
        var entry = chosen.entry();
        var judged = chosen.choice().judged();
        var shown = judged.subList(0, Math.min(judged.size(), Math.max(1, room)));
        room -= shown.size();
        var fields = new LinkedHashMap<String, Object>();
        fields.put(
                "at",
                switch (entry.kind()) {
                    case CLUSTER_IP, HOST_PORT ->
                            "%s/%s"
                                    .formatted(
                                            new Frontend.Backend(entry.address(), entry.port()),
                                            entry.protocol());
                    case NODE_PORT, NODE_PORT_OF_PEERS, NODE_PORT_OF_STRANGERS ->
                            "NodePort %d/%s%s%s"
                                    .formatted(
                                            entry.port(),
                                            entry.protocol(),
                                            entry.address().isV6() ? " of IPv6" : "",
                                            entry.kind() == Frontend.Kind.NODE_PORT
                                                    ? ""
                                                    : " from outside");
                });
        boolean none =
                judged.isEmpty() || judged.getFirst().verdict() != EndpointSelector.Verdict.CHOSEN;
        var otherwise = besideKubeProxy ? "kube-proxy" : "refused";
        fields.put("rule", none ? otherwise : kebab(chosen.choice().rule()));
        fields.put("more", judged.size() - shown.size());
        fields.put(
                "endpoints",
                shown.stream().map(each -> endpoint(each, chosen.port(), none)).toList());
        return fields;
    }

    private Map<String, Object> endpoint(Judged judged, ServiceSpec.Port port, boolean none) {
        var pod = judged.candidate().pod();
        var grant = pod.node() == null ? null : view.grant(pod.node());
        var fields = new LinkedHashMap<String, Object>();
        fields.put("pod", pod.name());
        fields.put("node", grant == null ? "" : grant.payload().name());
        fields.put(
                "address",
                new Frontend.Backend(judged.candidate().address(), pod.target(port)).toString());
        fields.put("verdict", kebab(judged.verdict()));
        fields.put(
                "why",
                none && judged.verdict() == EndpointSelector.Verdict.NOT_NEAREST
                        ? "it lies beyond the last step of selvedge.io/nearest"
                        : why(judged));
        fields.put("since", since(judged));
        return fields;
    }

    private static String why(Judged judged) {
        boolean claimed = judged.candidate().claim() != null;
        int millis = PeerLatencies.NEAR_MILLIS << judged.link().distance();
        return switch (judged.verdict()) {
            case CHOSEN ->
                    switch (judged.way()) {
                                case HERE -> "on this node";
                                case TUNNEL -> "by a tunnel, within %d ms".formatted(millis);
                                case UNDERLAY, NONE -> "outside the fabric, unencrypted";
                            }
                            + (judged.candidate().pod().traits().condition()
                                            == ServiceSpec.Condition.DRAINING
                                    ? "; it is ending, and none that is ready may answer"
                                    : claimed
                                            ? "; its node says that it is ready, and the API does not yet"
                                            : "");
            case FAR ->
                    "a round trip takes up to %d ms, and to others less than half of it"
                            .formatted(millis);
            default -> against(judged.verdict(), judged.candidate());
        };
    }

    /** What speaks against an endpoint. */
    static String against(EndpointSelector.Verdict verdict, Candidate candidate) {
        return switch (verdict) {
            case CHOSEN -> "nothing";
            case GONE -> "its node runs no such pod at this address; the API does not know yet";
            case UNREADY ->
                    candidate.claim() != null
                            ? "its node says that it is not ready"
                            : "the API says that it is not ready";
            case OUT_OF_REACH -> "its node shares no Community with this one";
            case NOT_LOCAL -> "the traffic policy is Local";
            case DEAD -> "no packet passes to its node: see 'selvedge why-not'";
            case DRAINING -> "it is ending";
            case UNENCRYPTED -> "it lies outside the fabric, and others do not";
            case SHAKY -> "the way to its node loses packets, or has only just come back";
            case FAR, NOT_NEAREST -> "it is not among the nearest";
        };
    }

    /** Empty where it is the API's word, whose times the audit has. */
    private static String since(Judged judged) {
        var claim = judged.candidate().claim();
        boolean ofLink =
                switch (judged.verdict()) {
                    case DEAD, SHAKY, FAR -> true;
                    case CHOSEN -> claim == null;
                    default -> false;
                };
        if (ofLink && !judged.link().equals(PeerLink.SOUND)) {
            return Instant.now()
                    .minusMillis(SteadyClock.nowMillis() - judged.link().since())
                    .toString();
        }
        return claim == null ? "" : Instant.ofEpochSecond(claim.since()).toString();
    }
}
