// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.sa;

import io.selvedge.paths.IkeDaemonAction;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaQueries;
import io.selvedge.plan.PeerTunnelPlan;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;

/**
 * Limits the SAs that one peer can cause. The other rules retain an SA as long as it may be needed,
 * which a peer can prolong: each new address of a peer that never responds adds an endless attempt
 * to connect, and a peer can establish SAs and send through all of them.
 */
final class PerPeerSaLimits {
  /** The limit on the attempts to connect to a peer, and on the IKE SAs with a remote edge. */
  private static final int MAX_IKE_SAS = 4;

  /** The limit on the CHILD_SAs in one IKE SA with a remote edge. */
  private static final int MAX_CHILD_SAS = 8;

  private PerPeerSaLimits() {}

  /** Adds the actions that delete the excess among all IKE SAs with a peer. */
  static void enforce(PeerTunnelPlan peer, List<IkeSa> sas, List<IkeDaemonAction> actions) {
    // An incoming SA that is still connecting may belong to any peer, and expires by itself.
    deleteOldest(peer, sas, sa -> sa.initiator() && IkeSaQueries.isConnecting(sa), actions);
    if (peer.isRemoteEdge()) {
      deleteOldest(peer, sas, sa -> sa.state() == IkeSa.State.ESTABLISHED, actions);
      for (var sa : sas) {
        if (sa.children().size() > MAX_CHILD_SAS) {
          actions.add(SaReconciler.terminate(peer.daemon(), sa, "too many CHILD_SAs"));
        }
      }
    }
  }

  private static void deleteOldest(
      PeerTunnelPlan peer,
      List<IkeSa> sas,
      Predicate<IkeSa> counted,
      List<IkeDaemonAction> actions) {
    if (sas.size() > MAX_IKE_SAS) {
      sas.stream()
          .filter(counted)
          .sorted(Comparator.comparingLong(IkeSa::id).reversed())
          .skip(MAX_IKE_SAS)
          .map(sa -> SaReconciler.terminate(peer.daemon(), sa, "too many newer IKE SAs"))
          .forEach(actions::add);
    }
  }
}
