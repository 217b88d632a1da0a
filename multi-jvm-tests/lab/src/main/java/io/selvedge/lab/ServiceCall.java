// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A connection from a pod or node of a lab, and who has answered it. */
public record ServiceCall(Netns from, String address, int port) {
    /** What a call to a service that is refused gives. */
    public static final String REFUSED = "refused";

    /** The name of the pod that answers, {@link #REFUSED}, or nothing after a second of silence. */
    public String once() {
        var host = address.contains(":") ? "[" + address + "]" : address;
        var result =
                Exec.run(
                        from.enter(
                                List.of(
                                        "socat",
                                        "-T2",
                                        "-u",
                                        "TCP:%s:%d,connect-timeout=1".formatted(host, port),
                                        "-")),
                        "");
        return result.err().contains("refused")
                ? REFUSED
                : result.out().replaceFirst("(?s)\\s.*", "");
    }

    /** All who answer so many. */
    public SortedSet<String> answerers(int calls) {
        return Stream.generate(this::once)
                .limit(calls)
                .collect(Collectors.toCollection(TreeSet::new));
    }
}
