// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A diagnostic request from an operator or a controller, received on the node's socket or through
 * the HTTP API. Other nodes cannot send these requests; they send a {@link PeerRequest}.
 */
public sealed interface DiagnosticsRequest {
    int MAX_TIMEOUT_MILLIS = 9_999;
    int MAX_PING_COUNT = 20;

    /**
     * Explains the path between two nodes or pods, in both directions, and the decisions of the
     * network policies.
     *
     * @param to a {@link ConnectionTarget}
     * @param within the time after which a partial answer is returned; null to wait for all nodes
     */
    record Explain(String from, String to, @Nullable Duration within)
            implements DiagnosticsRequest {}

    /**
     * Checks the health of all nodes.
     *
     * @param within the time after which a partial answer is returned; null to wait for all nodes
     */
    record Checks(@Nullable Duration within) implements DiagnosticsRequest {}

    /** Lists the remote clusters, without querying other nodes. */
    record Clusters() implements DiagnosticsRequest {}

    /** Lists the pods that this node knows, without querying other nodes. */
    record Pods() implements DiagnosticsRequest {}

    /** Lists the ServiceImports that this node computes, without querying other nodes. */
    record ServiceImports() implements DiagnosticsRequest {}

    /** Lists the nodes that have not applied the latest records. */
    record Convergence() implements DiagnosticsRequest {}

    /**
     * Shows the endpoints that a node selects for a Service.
     *
     * @param from a node or a pod; null for this node
     */
    record Service(String name, @Nullable String from) implements DiagnosticsRequest {}

    /**
     * Shows how a node resolves a DNS name.
     *
     * @param from a node or a pod; null for this node
     */
    record Resolve(String name, String type, @Nullable String from) implements DiagnosticsRequest {}

    /** Lists this node's DNS query log, starting at the entry with the given number. */
    record Queries(long from) implements DiagnosticsRequest {}

    /** Sends echo requests from the pod network of one node to another node or pod. */
    record Ping(String from, String to, int count) implements DiagnosticsRequest {}

    /**
     * Parses the words of a line on the node's socket.
     *
     * @return null if the command is unknown or has the wrong number of arguments
     * @throws IllegalArgumentException if a numeric argument is invalid
     */
    static @Nullable DiagnosticsRequest parse(List<String> words) {
        int arguments = words.size() - 1;
        var last = words.getLast();
        return switch (words.getFirst() + "/" + arguments) {
            case "explain/2" -> new Explain(words.get(1), last, null);
            case "explain/3" -> new Explain(words.get(1), words.get(2), parseTimeout(last));
            case "checks/0", "checks/1" -> new Checks(arguments == 0 ? null : parseTimeout(last));
            case "convergence/0" -> new Convergence();
            case "service/1", "service/2" ->
                    new Service(words.get(1), arguments == 1 ? null : last);
            case "resolve/2" -> new Resolve(words.get(1), last, null);
            case "resolve/3" -> new Resolve(words.get(1), words.get(2), last);
            case "pods/0" -> new Pods();
            case "serviceimports/0" -> new ServiceImports();
            case "queries/1" -> new Queries(parseQueryNumber(last));
            case "ping/3" -> new Ping(words.get(1), words.get(2), parseCount(last));
            default -> null;
        };
    }

    /**
     * Parses a timeout in milliseconds, and returns null for null.
     *
     * @throws IllegalArgumentException unless the text is a number up to {@link
     *     #MAX_TIMEOUT_MILLIS}
     */
    static @Nullable Duration parseTimeout(@Nullable String millis) {
        if (millis == null) {
            return null;
        }
        if (!millis.matches("\\d{1,9}") || Integer.parseInt(millis) > MAX_TIMEOUT_MILLIS) {
            throw new IllegalArgumentException(
                    "invalid parameter within='%s': must be from 0 to %d milliseconds"
                            .formatted(millis, MAX_TIMEOUT_MILLIS));
        }
        return Duration.ofMillis(Integer.parseInt(millis));
    }

    /**
     * Parses the number of echo requests of a {@link Ping}.
     *
     * @throws IllegalArgumentException unless the text is a number from 1 to {@link
     *     #MAX_PING_COUNT}
     */
    static int parseCount(String count) {
        if (!count.matches("[1-9]\\d?") || Integer.parseInt(count) > MAX_PING_COUNT) {
            throw new IllegalArgumentException(
                    "invalid count '%s': must be from 1 to %d".formatted(count, MAX_PING_COUNT));
        }
        return Integer.parseInt(count);
    }

    private static long parseQueryNumber(String text) {
        if (!text.matches("[0-9]{1,18}")) {
            throw new IllegalArgumentException(
                    "'%s' is not a valid query sequence number for the DNS log".formatted(text));
        }
        return Long.parseLong(text);
    }
}
