// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.model.IpAddress;
import java.util.List;

/** The pods that a node knows. */
public record PodsReply(List<Pod> pods) {
  /** A pod, named as {@code namespace/name}. */
  public record Pod(String name, String node, List<IpAddress> addresses) {}
}
