// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import io.selvedge.driver.BridgePortPodResolver;
import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.NetworkPolicyRuleTable;
import io.selvedge.driver.ip.NetlinkChangeMonitor;
import io.selvedge.driver.ip.ProbePodNamespace;
import io.selvedge.driver.nft.NftTableName;
import io.selvedge.driver.nft.policy.NftPolicyTable;
import io.selvedge.driver.pods.HostBridgePortPodResolver;
import io.selvedge.node.policy.PolicyActor;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.status.PolicyEnforcementState;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/** Provides the host's drivers for network policies. */
record PolicyWiring(NodeSettings settings, NetlinkChangeMonitor kernel)
    implements PolicyActor.HostAccess {
  private static final Duration DECISION_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration DECISION_POLL_INTERVAL = Duration.ofMillis(10);

  @Override
  public NetworkPolicyRuleTable openTable(Runnable touched, Runnable portsChanged)
      throws IOException {
    var table = new NftPolicyTable(CommandRunner.HOST, settings.dataDir());
    kernel.onTableChange(NftTableName.POLICY.shortName(), table.monitor(touched));
    // The probe pod is attached whenever the bridge is created, and a new bridge needs its
    // netfilter settings.
    kernel.onLinkChange(link -> {
      portsChanged.run();
      if (link.equals(ProbePodNamespace.VETH_NAME) || link.equals(settings.cniBridge())) {
        touched.run();
      }
    });
    return table;
  }

  @Override
  public BridgePortPodResolver openAttachments() throws IOException {
    return new HostBridgePortPodResolver(
        CommandRunner.HOST,
        settings.cniIpamDir(),
        settings.services().cniResults(),
        ProbePodNamespace.VETH_NAME);
  }

  /**
   * Waits until the policy controller has closed the ports or has found that it need not, so that
   * the first pods of a new node do not run unfiltered.
   *
   * @throws IOException if the controller has failed or has not decided in time
   */
  @SuppressWarnings("ReferenceEquality") // every published state is a new instance
  static void awaitDecision(NodeStatusRegistry status) throws IOException {
    long deadline = System.nanoTime() + DECISION_TIMEOUT.toNanos();
    for (var state = status.policyState(); true; state = status.policyState()) {
      if (state.mode() == PolicyEnforcementState.Mode.FAILED || System.nanoTime() - deadline > 0) {
        throw new IOException(
            "pods cannot start until the rules for network policies are installed; see the fault"
                + " 'policy', or disable network policies in the Fabric");
      }
      if (state != PolicyEnforcementState.INITIAL
          && state.mode() != PolicyEnforcementState.Mode.NO_PODS) {
        return;
      }
      LockSupport.parkNanos(DECISION_POLL_INTERVAL.toNanos());
    }
  }
}
