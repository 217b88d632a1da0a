// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import io.selvedge.model.LocalServicePods;
import io.selvedge.model.Payload;
import io.selvedge.model.PeerLatencies;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ReplicationScope;
import java.util.Objects;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Reads the pods and peer latencies that nodes report about themselves. Only a node's own records
 * are trusted, and only for pod addresses within its grant. The values are read from the view on
 * demand, because few are needed.
 */
final class NodePodsAndLatencyReader {
  private NodePodsAndLatencyReader() {}

  static LocalServicePods pods(TrustedFabricView view, RecordSubjectId node) {
    var grant = view.nodeGrant(node);
    var reported = reported(view, node, LocalServicePods.class);
    if (grant == null || reported == null) {
      return LocalServicePods.NONE;
    }
    var entries = new TreeSet<>(reported.entries());
    return entries.removeIf(entry -> !entry.address().isWithin(grant.podCidrs()))
        ? new LocalServicePods(entries, reported.disconnected())
        : reported;
  }

  static PeerLatencies latencies(TrustedFabricView view, RecordSubjectId node) {
    return Objects.requireNonNullElse(
        reported(view, node, PeerLatencies.class), PeerLatencies.NONE);
  }

  static <P extends Payload> @Nullable P reported(
      TrustedFabricView view, RecordSubjectId node, Class<P> kind) {
    for (var record : view.stored(new ReplicationScope.OfNode(node))) {
      if (kind.isInstance(record.payload())
          && record.subject().equals(node)
          && node.equals(view.writerOf(record.writer()))) {
        return kind.cast(record.payload());
      }
    }
    return null;
  }
}
