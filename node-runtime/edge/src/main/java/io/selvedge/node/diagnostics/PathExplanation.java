// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static io.selvedge.model.EnumNames.lower;

import io.selvedge.explain.Explanation;
import io.selvedge.explain.Explanation.Link;
import io.selvedge.explain.Explanation.Reached;
import io.selvedge.explain.Explanation.State;
import io.selvedge.model.IpAddress;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * One end's account of its way to the other.
 *
 * @param problem why that end gives none; null when it does
 */
record PathExplanation(String from, String to, List<Reached> links, @Nullable String problem) {
    PathExplanation {
        links = List.copyOf(links);
    }

    static PathExplanation of(Explanation explanation) {
        return new PathExplanation(explanation.from(), explanation.to(), explanation.links(), null);
    }

    /**
     * Reads what another node says; an {@link IllegalArgumentException} when that is no account.
     */
    static PathExplanation of(String from, String to, UntrustedReply told) {
        var links =
                told.objects("links").stream()
                        .limit(Link.values().length)
                        .map(link ->
                                new Reached(
                                        Link.valueOf(upper(link.text("link"))),
                                        State.valueOf(upper(link.text("state"))),
                                        link.text("says"),
                                        link.texts("records"),
                                        link.text("fix")))
                        .toList();
        return new PathExplanation(from, to, links, null);
    }

    /** Who holds nothing of the other cannot say why; a cloud node can. */
    static List<PathExplanation> knowing(List<PathExplanation> ways, Optional<Reached> apart) {
        return ways.stream()
                .map(way ->
                        way.with(link ->
                                link.link() == Link.GRANT && isBroken(link)
                                        ? apart.orElse(link)
                                        : link))
                .toList();
    }

    /**
     * Both accounts rest on probes that are some seconds old: packets that were sent since know
     * better.
     *
     * @param passes whether any was answered; empty when none could be sent
     */
    static List<PathExplanation> now(List<PathExplanation> ways, Optional<Boolean> passes) {
        if (passes.isEmpty()) {
            return ways;
        }
        if (passes.get()) {
            return ways.stream()
                    .map(way ->
                            way.links().stream().anyMatch(PathExplanation::isSilent)
                                    ? way.with(link -> isBroken(link) ? link.passed() : link)
                                    : way)
                    .toList();
        }
        return ways.stream()
                        .flatMap(way -> way.links().stream())
                        .anyMatch(PathExplanation::isBroken)
                ? ways
                : ways.stream()
                        .map(way ->
                                way.with(link -> link.link() == Link.PROBES ? link.lost() : link))
                        .toList();
    }

    /** Where the nodes' own probes are answered, and the one pod that was asked for is silent. */
    PathExplanation without(IpAddress pod) {
        return with(link ->
                link.link() == Link.PROBES
                        ? new Reached(
                                Link.PROBES,
                                State.BROKEN,
                                "%s answers none, and %s does: it is that pod".formatted(pod, to),
                                link.records(),
                                "see that it runs and has this address, and that its own routes and firewall let pings pass")
                        : link);
    }

    /** While an echo is on its way, probes of before are no yes. */
    PathExplanation unconfirmed() {
        return with(link ->
                link.link() == Link.PROBES && link.state() == State.HOLDS
                        ? new Reached(
                                Link.PROBES,
                                State.UNKNOWN,
                                "an echo has yet to come back; before: " + link.says(),
                                link.records(),
                                "")
                        : link);
    }

    boolean lacksTunnel() {
        return links.stream().anyMatch(link -> link.link() == Link.PATH && isBroken(link));
    }

    /** What else is broken while probes are answered stops other packets than these. */
    private static boolean isSilent(Reached link) {
        return link.link() == Link.PROBES && isBroken(link);
    }

    private PathExplanation with(UnaryOperator<Reached> news) {
        return new PathExplanation(from, to, links.stream().map(news).toList(), problem);
    }

    Map<String, @Nullable Object> fields() {
        var fields = new LinkedHashMap<String, @Nullable Object>();
        fields.put("from", from);
        fields.put("to", to);
        fields.put("links", links.stream().map(PathExplanation::fields).toList());
        fields.put("problem", problem);
        return fields;
    }

    /** Of the links that some end sees broken the one that explains the others; null for none. */
    static @Nullable Map<String, Object> broken(List<PathExplanation> ways) {
        return ways.stream()
                .flatMap(way ->
                        way.links().stream()
                                .filter(PathExplanation::isBroken)
                                .map(link -> new Seen(way, link)))
                .min(Comparator.comparing(Seen::link, Explanation.BY_CAUSE))
                .map(Seen::fields)
                .orElse(null);
    }

    private record Seen(PathExplanation by, Reached link) {
        Map<String, Object> fields() {
            var fields = new LinkedHashMap<String, Object>();
            fields.put("from", by.from());
            fields.put("to", by.to());
            fields.putAll(PathExplanation.fields(link));
            return fields;
        }
    }

    private static boolean isBroken(Reached reached) {
        return reached.state() == State.BROKEN;
    }

    private static Map<String, Object> fields(Reached reached) {
        var link = new LinkedHashMap<String, Object>();
        link.put("link", lower(reached.link()));
        link.put("state", lower(reached.state()));
        link.put("says", reached.says());
        link.put("records", reached.records());
        link.put("fix", reached.fix());
        return link;
    }

    private static String upper(String word) {
        return word.toUpperCase(Locale.ROOT);
    }
}
