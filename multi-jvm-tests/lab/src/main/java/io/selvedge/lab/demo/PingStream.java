// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.lab.Lab;
import io.selvedge.lab.Netns;
import io.selvedge.lab.Pinger;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A named stream of pings from a network namespace to an address. */
record PingStream(String name, Netns from, @Nullable String source, String to) {

  Pinger start() {
    return Pinger.start(name, from, source, to);
  }

  static PingStream betweenPods(Lab lab, String from, String to) {
    return new PingStream(from + "->" + to, lab.netns(from), null, lab.podAddress(to));
  }

  static PingStream betweenFabricAddresses(Lab lab, String from, String to) {
    return new PingStream(
        from + "=>" + to,
        lab.netns(from),
        lab.fabric().member(from).fabricAddress(),
        lab.fabric().member(to).fabricAddress());
  }

  /**
   * Returns two flows for each node pair: one between their pods, and one in the opposite direction
   * between their fabric addresses.
   */
  static List<PingStream> of(Lab lab, Collection<DemoNodePairs.Pair> pairs) {
    var flows = new ArrayList<PingStream>();
    for (var pair : pairs) {
      flows.add(betweenPods(lab, firstPod(lab, pair.a()), firstPod(lab, pair.b())));
      flows.add(betweenFabricAddresses(lab, pair.b(), pair.a()));
    }
    return flows;
  }

  static String firstPod(Lab lab, String node) {
    return lab.topology().podsOf(node).getFirst().name();
  }
}
