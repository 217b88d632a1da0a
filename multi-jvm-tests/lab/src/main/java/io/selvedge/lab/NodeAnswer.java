// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a node says about itself, as far as the lab reads it.
 *
 * @param health whether its pods reach all that they may: carries, degraded, dead or unknown
 * @param faults what is wrong on it, by the part that says so
 * @param document the whole answer
 * @param operations by driver, since the JVM started
 * @param refusals what arrived and was not taken in, counted by cause
 * @param drops packets that its filter dropped, by why
 */
public record NodeAnswer(
        String node,
        List<String> roles,
        String site,
        String fabricAddress,
        String health,
        boolean inSync,
        SortedMap<String, String> faults,
        List<Tunnel> tunnels,
        Map<String, Operations> operations,
        SortedMap<String, Long> refusals,
        SortedMap<String, Long> drops,
        Map<String, Object> document) {

    /**
     * A tunnel to a peer.
     *
     * @param path direct, lan, relay or none
     * @param by who relays, while the path is relay; of a connector {@code standby} or {@code tcp}
     *     where it is so; else empty
     * @param health whether packets of pods pass
     * @param fault what stops them; empty while nothing is known to
     * @param ikeIds of the IKE SAs; like those of the child SAs, any new negotiation changes them
     * @param operations what the IPsec driver did to this tunnel since the JVM started; -1 when the
     *     node does not say
     */
    public record Tunnel(
            String peer,
            String state,
            String path,
            String by,
            String health,
            String fault,
            List<String> ikeIds,
            List<String> childIds,
            long operations) {
        public boolean isDirect() {
            return state.equals("up") && (path.equals("direct") || path.equals("lan"));
        }

        /** Its path for people. */
        public String way() {
            return by.isEmpty() ? path : "%s (%s)".formatted(path, by);
        }

        public String ids() {
            return "ike " + String.join(",", ikeIds) + " child " + String.join(",", childIds);
        }
    }

    /** Whether its pods reach all that they may, and it knows what its neighbours know. */
    public boolean isWell() {
        return health.equals("carries") && inSync;
    }

    /**
     * Of several connectors, those that it says it holds; the one that carries for it comes first.
     */
    public List<String> connectors() {
        return list(map(document.get("connectors")), "held").stream().map(String::valueOf).toList();
    }

    /** Whether it holds all connectors, and the best of them carries. */
    public boolean isOnItsBestConnector() {
        return connectors().equals(list(map(document.get("connectors")), "preferred"));
    }

    /** How often a driver changed something, and why last. */
    public record Operations(long count, String lastCause) {}

    public @Nullable Tunnel tunnel(String peer) {
        return tunnels.stream().filter(one -> one.peer().equals(peer)).findFirst().orElse(null);
    }

    static NodeAnswer of(Map<String, Object> document) {
        var tunnels =
                list(document, "tunnels").stream()
                        .map(NodeAnswer::map)
                        .map(one ->
                                new Tunnel(
                                        text(one, "peer"),
                                        text(one, "state"),
                                        text(one, "path"),
                                        by(one),
                                        text(one, "health"),
                                        text(map(one.get("fault")), "says"),
                                        texts(one, "ikeIds"),
                                        texts(one, "childIds"),
                                        number(one, "operations", -1)))
                        .toList();
        var operations = new TreeMap<String, Operations>();
        map(document.get("operations"))
                .forEach((driver, value) -> {
                    var one = map(value);
                    long count = number(one, "count", 0);
                    operations.put(driver, new Operations(count, text(one, "lastCause")));
                });
        var faults = new TreeMap<String, String>();
        map(document.get("faults")).forEach((part, says) -> faults.put(part, says.toString()));
        return new NodeAnswer(
                text(document, "node"),
                texts(document, "roles"),
                text(document, "site"),
                text(document, "fabricAddress"),
                text(document, "health"),
                Boolean.TRUE.equals(document.get("inSync")),
                faults,
                tunnels,
                operations,
                counts(document, "refusals"),
                counts(document, "drops"),
                document);
    }

    private static String by(Map<String, Object> tunnel) {
        return Stream.of(
                        text(tunnel, "relay"),
                        Boolean.TRUE.equals(tunnel.get("standby")) ? "standby" : "",
                        text(tunnel, "transport").equals("tcp") ? "tcp" : "")
                .filter(word -> !word.isEmpty())
                .collect(Collectors.joining(" "));
    }

    private static SortedMap<String, Long> counts(Map<String, Object> document, String field) {
        var counts = new TreeMap<String, Long>();
        map(document.get(field))
                .forEach((what, count) -> {
                    if (count instanceof Number number) {
                        counts.put(what, number.longValue());
                    }
                });
        return counts;
    }

    private static List<?> list(Map<String, Object> map, String field) {
        return map.get(field) instanceof List<?> list ? list : List.of();
    }

    private static List<String> texts(Map<String, Object> map, String field) {
        return list(map, field).stream().map(String::valueOf).sorted().toList();
    }

    private static long number(Map<String, Object> map, String field, long otherwise) {
        return map.get(field) instanceof Number number ? number.longValue() : otherwise;
    }

    private static String text(Map<String, Object> map, String field) {
        var value = map.get(field);
        return value == null ? "" : value.toString();
    }

    @SuppressWarnings("unchecked") // the keys of JSON objects are strings
    private static Map<String, Object> map(@Nullable Object value) {
        return value instanceof Map<?, ?> map ? (Map<String, Object>) map : Map.of();
    }
}
