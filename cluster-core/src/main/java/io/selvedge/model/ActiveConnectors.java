// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.List;

/**
 * The connectors by which packets reach a node now, by the node itself, where a fabric has several
 * (N7).
 *
 * @param connectors the one by which it sends comes first; at most {@value #MAX}
 */
public record ActiveConnectors(List<Subject> connectors) implements Payload {
    public static final int MAX = 16;

    public ActiveConnectors {
        connectors = List.copyOf(connectors);
        if (connectors.size() > MAX) {
            throw new IllegalArgumentException(
                    "a node holds at most %d connectors, not %d".formatted(MAX, connectors.size()));
        }
    }

    @Override
    public RecordType type() {
        return RecordType.HELD_CONNECTORS;
    }
}
