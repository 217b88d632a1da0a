// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.explain;

import io.selvedge.model.Digests;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.Set;
import java.util.TreeSet;

/**
 * Computes a short digest of the authority's records that affect one node: the fabric settings, the
 * node's grant, its Communities and the grants of their members. For a cloud node, it also covers
 * the revocations. Two views give the same digest if they contain the same versions of these
 * records.
 */
public final class NodeConfigDigest {
  private NodeConfigDigest() {}

  /**
   * Returns the digest of the settings, grants and Communities that affect the node in the given
   * view, as 16 hex digits.
   */
  public static String of(TrustedFabricView view, RecordSubjectId node) {
    var records = new TreeSet<String>();
    var settings = view.settings();
    if (settings != null) {
      records.add(settings.record());
    }
    addGrant(records, view, node);
    var grant = view.nodeGrant(node);
    if (grant != null) {
      for (var name : grant.communities()) {
        var community = view.communities().get(name);
        if (community != null) {
          records.add(community.record());
          community.payload().members().forEach(each -> addGrant(records, view, each));
        }
      }
    }
    if (grant != null && !grant.isEdge()) {
      view.revokedKeys().forEach(key -> records.add(key.toString()));
    }
    return Digests.shortHex(String.join("\n", records));
  }

  private static void addGrant(Set<String> records, TrustedFabricView view, RecordSubjectId node) {
    var grant = view.grant(node);
    if (grant != null) {
      records.add(grant.record());
    }
  }
}
