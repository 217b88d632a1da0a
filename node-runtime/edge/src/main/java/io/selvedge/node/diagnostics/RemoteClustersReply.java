// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import java.util.List;

/** The remote clusters, as one node sees them. */
public record RemoteClustersReply(List<RemoteClusterReport> clusters) {}
