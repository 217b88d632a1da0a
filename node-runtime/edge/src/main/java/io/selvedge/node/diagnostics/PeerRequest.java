// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.explain.ConnectivityExplainer;
import io.selvedge.model.IpAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request from one node to another for the receiver's local state. A request is transmitted as a
 * line of words, which must stay compatible with the previous release.
 */
sealed interface PeerRequest {
    /** Requests the receiver's explanation of its path to the node with the given subject. */
    record Path(String to) implements PeerRequest {}

    /** Requests the receiver's health, and whether its records match the given digest. */
    record Check(String revision) implements PeerRequest {}

    /** Requests the times at which the receiver applied recent changes. */
    record Applied() implements PeerRequest {}

    /** Requests the events that the receiver has recorded for its tunnel to the sender. */
    record FlightRecord() implements PeerRequest {}

    /** Requests the endpoints that the receiver selects for a Service ({@code namespace/name}). */
    record Endpoints(String service) implements PeerRequest {}

    /** Requests the receiver's resolution of a DNS name. */
    record Lookup(String name, String type) implements PeerRequest {}

    /** Requests that the receiver send 1 to 99 echo requests to an address. */
    record Echo(IpAddress to, int count) implements PeerRequest {}

    /** Returns the line that is transmitted. */
    default String line() {
        return switch (this) {
            case Path(var to) -> "way " + to;
            case Check(var revision) -> "check " + revision;
            case Applied() -> "landed";
            case FlightRecord() -> "flight";
            case Endpoints(var service) -> "service " + service;
            case Lookup(var name, var type) -> "resolve " + name + " " + type;
            case Echo(var to, var count) -> "echo " + to + " " + count;
        };
    }

    /** Parses an untrusted line from another node, and returns null if the line is malformed. */
    static @Nullable PeerRequest parse(String line) {
        // No request has more than three words, so the rest of a longer line is not split.
        var words = List.of(line.split(" ", 4));
        var last = words.getLast();
        return switch (words.getFirst() + "/" + (words.size() - 1)) {
            case "way/1" -> new Path(last);
            case "check/1" -> new Check(last);
            case "landed/0" -> new Applied();
            case "flight/0" -> new FlightRecord();
            case "service/1" -> new Endpoints(last);
            case "resolve/2" -> new Lookup(words.get(1), last);
            case "echo/2" -> {
                var to = ConnectivityExplainer.address(words.get(1));
                yield to != null && last.matches("[1-9]\\d?")
                        ? new Echo(to, Integer.parseInt(last))
                        : null;
            }
            default -> null;
        };
    }
}
