// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.explain.TranslatedPodCidr;
import io.selvedge.model.Cidr;
import io.selvedge.model.EnumNames;
import io.selvedge.model.RemoteClusterRoutes;
import io.selvedge.replication.trust.TrustedClusterSetView;
import java.time.Instant;
import java.util.List;
import java.util.SortedSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One cluster, as this cluster knows it.
 *
 * @param route the best route of this cluster's connectors; null for this cluster itself, and if
 *     the clusters need no tunnel
 * @param podCidrs the pod CIDRs at which this cluster reaches the cluster's pods
 * @param translations the pod CIDRs of either cluster that have other addresses in the other one
 * @param unroutedCidrs the Service, fabric and node CIDRs that {@code spec.cidrs} lists
 * @param tokenExpiresAt the expiry time of the cluster's unused token, or null if it has none
 * @param problem the reason why the cluster is not joined or not trusted, with the fix; or empty
 */
public record ClusterSetInventoryEntry(
    String name,
    boolean isSelf,
    boolean isHost,
    Stage stage,
    RemoteClusterRoutes.@Nullable State route,
    SortedSet<Cidr> podCidrs,
    List<TranslatedPodCidr> translations,
    SortedSet<Cidr> unroutedCidrs,
    String zone,
    String region,
    SortedSet<String> communities,
    @Nullable Instant tokenExpiresAt,
    String problem) {

  /** The progress of a cluster towards membership. */
  public enum Stage {
    /** This cluster is in no cluster set. */
    STANDALONE,
    /** A Cluster object exists, but no valid token. */
    DECLARED,
    INVITED,
    /** The last attempt to join was rejected or did not reach the host. */
    FAILED,
    /** The join is stored, but the cluster is not trusted yet or is no longer trusted. */
    PENDING,
    JOINED,
    LEFT,
    REMOVED;

    @Override
    public String toString() {
      return EnumNames.lower(this);
    }
  }

  /** Returns the notes about the cluster's translated and unrouted CIDRs, or an empty string. */
  public String addressNote() {
    return Stream.of(TranslatedPodCidr.describe(translations), unroutedNote())
        .filter(note -> !note.isEmpty())
        .collect(Collectors.joining("; "));
  }

  /** Returns a sentence about the {@link #unroutedCidrs}, or an empty string. */
  public String unroutedNote() {
    return unroutedCidrs.isEmpty()
        ? ""
        : "%s in spec.cidrs is not routed, because only pod CIDRs are; use global services instead of ClusterIPs"
            .formatted(unroutedCidrs);
  }

  /** Returns advice if this is the host of this cluster and is unreachable, or an empty string. */
  public String unreachableHostNote() {
    return isHost && route == RemoteClusterRoutes.State.DOWN
        ? "no connector reaches the host; run 'selvedge doctor', and "
            + TrustedClusterSetView.MISSED_REMOVAL_FIX
        : "";
  }

  public boolean isConnected() {
    return stage == Stage.JOINED && route != null && route != RemoteClusterRoutes.State.DOWN;
  }
}
