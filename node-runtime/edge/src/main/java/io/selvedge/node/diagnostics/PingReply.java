// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.model.IpAddress;
import java.util.List;

/**
 * The result of {@code selvedge ping}.
 *
 * @param from the node of the source pod
 * @param to the node of the destination pod
 * @param address the address of the destination pod, or of the node itself if it has no pods
 * @param milliseconds the round-trip time of each request; negative if the request timed out
 */
public record PingReply(String from, String to, IpAddress address, List<Double> milliseconds) {}
