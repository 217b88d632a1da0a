// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.model.IpAddress;
import java.util.List;

/** The Services in {@code clusterset.local}, as a node computes them. */
public record ServiceImportsReply(List<ServiceImport> serviceimports) {
  /** A summary of one ServiceImport, with the clusters that export it and their conflicts. */
  public record ServiceImport(
      String name,
      String type,
      List<IpAddress> ips,
      List<String> ports,
      List<String> clusters,
      List<String> conflicts) {}
}
