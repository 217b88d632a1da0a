// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import io.selvedge.membership.AkkaClusterComponent;
import io.selvedge.model.Intent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.node.diagnostics.ApiResponse;
import io.selvedge.node.diagnostics.DiagnosticsRequest;
import io.selvedge.node.report.AuditReportSink;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.node.status.ActiveProblems;
import io.selvedge.node.status.RolloutReport;
import io.selvedge.node.status.StaleDesiredStateReasons;
import io.selvedge.plan.service.ServiceDnsSnapshot;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The interface through which a cloud node runs its part of the authority. The implementation is
 * found on the class path: edge nodes have no {@link Provider} and none of its dependencies.
 */
public interface EmbeddedAuthority extends AutoCloseable {
  /** Returns the authority's component, which runs in this node's Akka cluster member. */
  AkkaClusterComponent component();

  /** Returns whether no other node can use the journal, whatever the records say. */
  boolean isAlone();

  /** Returns the sink for node reports, which works while the Akka cluster member is running. */
  AuditReportSink reports();

  /** Answers a request line for the authority's API. May block on the database. */
  String answer(String line);

  /**
   * Returns the reason why the named node is not currently part of the fabric, for use in a "not
   * found" error. Returns empty if the node is part of the fabric or the authority does not know
   * the name.
   */
  Optional<String> absenceReason(String name);

  /**
   * Returns one message for each part of the desired state that was not accepted. The list is empty
   * on nodes that do not read the manifests.
   */
  List<Problem> problems();

  /** Passes the audit log's observations to the diagnostics. Blocks on the database. */
  void readRecordedHealth();

  /** Returns whether Kubernetes reaches each node, by name, or nothing without Kubernetes. */
  Map<String, Boolean> kubelets();

  /** Returns the report of the operator, which is empty unless the operator runs on this node. */
  RolloutReport rollout();

  /** Returns the state of the manifest source, or empty if this node reads no manifests. */
  Optional<StaleDesiredStateReasons> intentSource();

  /** Returns the time of the last successful backup, or empty if this node reads no manifests. */
  Optional<Instant> lastBackup();

  /** Returns the intent in effect, or null if this node has not read any manifests. */
  @Nullable Intent intent();

  /** Closes the authority. Must be called after the Akka cluster member has stopped. */
  @Override
  void close();

  /**
   * Delivers a certificate renewal to the node with a given fabric address, which may be the local
   * node.
   */
  @FunctionalInterface
  interface RenewalSender {
    /**
     * Sends the renewal and returns the node's response. The result fails within seconds if the
     * node does not respond.
     */
    CompletionStage<String> deliver(IpAddress node, String renewal);
  }

  /**
   * The services that a node provides to the authority that runs on it.
   *
   * @param view returns the node's current view; called from many threads
   * @param services returns the node's Services and exports, or null before it has loaded them
   * @param lastSeen returns the time of the last reply from each node, by name; called from many
   *     threads
   * @param diagnostics answers a diagnostic request with JSON; may block while nodes are queried
   * @param records looks up the authority's records that the node agent stores
   * @param publish receives the records that the local entities publish; does not block
   */
  record AuthorityDependencies(
      NodeIdentity identity,
      Supplier<TrustedFabricView> view,
      Supplier<@Nullable ServiceDnsSnapshot> services,
      ActiveProblems problems,
      RenewalSender renewalSender,
      Supplier<Map<String, Instant>> lastSeen,
      Function<DiagnosticsRequest, ApiResponse> diagnostics,
      RecordLookup records,
      Consumer<List<SignedRecord>> publish) {}

  /** A factory for the authority, which is found through {@link ServiceLoader}. */
  interface Provider {
    /**
     * Opens this node's part of the authority. Blocks on the database for at most about 10 s.
     *
     * @throws IOException if the authority cannot be opened now; the message describes the fix, and
     *     a retry may succeed
     * @throws IllegalArgumentException if a setting is invalid; the message names the setting
     */
    EmbeddedAuthority open(NodeSettings settings, AuthorityDependencies host) throws IOException;

    static Optional<Provider> find() {
      return ServiceLoader.load(Provider.class).findFirst();
    }
  }
}
