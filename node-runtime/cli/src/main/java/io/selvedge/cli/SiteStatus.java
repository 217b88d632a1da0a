// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.api.StatusReply;
import io.selvedge.node.diagnostics.NodeHealth;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A site as {@code get} shows it. See {@link FabricHealth.Site}.
 *
 * @param since the last change in the health of a node
 */
record SiteStatus(
    String name,
    NodeHealth.State health,
    int online,
    Instant since,
    String region,
    List<String> nodes) {

  static List<SiteStatus> of(StatusReply status) {
    var nodes = status.nodes().stream().collect(Collectors.groupingBy(StatusReply.Node::name));
    var sites = new ArrayList<SiteStatus>();
    for (var site : status.sites()) {
      var since = Instant.EPOCH;
      var region = "";
      for (var name : site.nodes()) {
        for (var node : nodes.getOrDefault(name, List.of())) {
          since = Collections.max(List.of(since, node.health().since()));
          region = node.region();
        }
      }
      sites.add(
          new SiteStatus(site.name(), site.health(), site.online(), since, region, site.nodes()));
    }
    return sites;
  }
}
