// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cloud;

import io.selvedge.authority.CloudAuthority;
import io.selvedge.enrollment.InvitationIssuer;
import io.selvedge.enrollment.ReinstalledNodeReadmission;
import io.selvedge.enrollment.ServiceAccountJoinSettings;
import io.selvedge.kube.model.JoinConfig;
import io.selvedge.kube.operator.Operator;
import io.selvedge.model.Cidr;
import io.selvedge.model.Intent;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Problem;
import io.selvedge.node.EmbeddedAuthority;
import io.selvedge.node.diagnostics.DiagnosticsRequest;
import io.selvedge.node.diagnostics.FabricHealth;
import io.selvedge.node.diagnostics.NodeHealth;
import io.selvedge.node.status.RolloutReport;
import java.io.IOException;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Gives the Kubernetes operator access to the cloud node on which it runs.
 *
 * @param tokens the settings for joining with a token; null if automatic joining is disabled
 */
record OperatorCloudNodeAccess(
    CloudAuthority authority,
    EmbeddedAuthority.AuthorityDependencies host,
    @Nullable ServiceAccountJoinSettings tokens)
    implements Operator.OperatorHostNode {

  private static final String FAULT_KEY = "operator";
  private static final int JOURNAL_TIMEOUT_SECONDS = 10;

  @Override
  public boolean isLeader() {
    return authority.isStatusWriter();
  }

  @Override
  public String name() {
    return host.identity().grant().name();
  }

  @Override
  public boolean isOutsideCluster(String node) {
    return authority.isOutsideCluster(node);
  }

  @Override
  public @Nullable Intent intent() {
    return authority.intent();
  }

  @Override
  public Map<String, NodeGrant> grants() {
    var grants = new HashMap<String, NodeGrant>();
    host.view()
        .get()
        .grants()
        .values()
        .forEach(grant -> grants.put(grant.payload().name(), grant.payload()));
    return grants;
  }

  @Override
  public Map<String, SortedSet<Cidr>> admittedCidrs() {
    var cidrs = new HashMap<String, SortedSet<Cidr>>();
    host.view()
        .get()
        .clusterSet()
        .clusters()
        .forEach((name, cluster) -> cidrs.put(name, cluster.admission().podCidrs()));
    return cidrs;
  }

  @Override
  public JoinConfig joinConfig(List<String> edges) throws IOException {
    var own = host.identity();
    var audience = ServiceAccountJoinSettings.audience(own.subject().cluster());
    var hosts =
        tokens == null
            ? List.<String>of()
            : InvitationIssuer.hosts(
                own.grant().name(), Objects.requireNonNull(intent()), tokens.authority());
    if (tokens == null || hosts.isEmpty()) {
      return new JoinConfig(own.root().hex(), "", audience, Map.of(), "", List.of(), null);
    }
    var issuer =
        new InvitationIssuer(
            TokenJoinServer.enrollment(tokens, host),
            InvitationIssuer.addresses(hosts, Objects.requireNonNull(intent()), tokens.port()));
    var invitations = new TreeMap<String, String>();
    issuer
        .ensureInvited(edges, Instant.now())
        .forEach(each -> invitations.put(each.node(), each.token()));
    return new JoinConfig(
        own.root().hex(),
        issuer.endpoint().text(),
        audience,
        invitations,
        tokens.authority().id(),
        tokens.authority().deniedNodes(),
        privateEndpoint(issuer, tokens));
  }

  private static @Nullable String privateEndpoint(
      InvitationIssuer issuer, ServiceAccountJoinSettings tokens) throws IOException {
    var address = tokens.privateAddress();
    if (address == null) {
      return null;
    }
    var direct =
        new InvitationIssuer(
            issuer.enrollment(), List.of(InvitationIssuer.host(address) + ":" + tokens.port()));
    return direct.endpoint().text();
  }

  @Override
  public void recoverFromReinstall(String fabricUid, Set<String> running, Set<String> withoutKeys)
      throws IOException {
    if (tokens != null) {
      new ReinstalledNodeReadmission(tokens.authority())
          .update(fabricUid, host.lastSeen().get(), running, withoutKeys, Instant.now());
    }
  }

  @Override
  public Map<String, NodeHealth> pollNodes(List<String> first) {
    return host.diagnostics()
        .apply(new DiagnosticsRequest.Checks(null, null, String.join(",", first)))
        .replyIfOk(FabricHealth.class)
        .map(FabricHealth::nodesByName)
        .orElseGet(TreeMap::new);
  }

  @Override
  public void reportRollout(RolloutReport report) {
    authority.updateRollout(report);
  }

  @Override
  public void recordRollout(RolloutReport report) {
    // A rollback must not depend on the database, so a failure loses only the event.
    var _ =
        authority
            .recordRollout(host.identity().subject().cluster(), report)
            .toCompletableFuture()
            .orTimeout(JOURNAL_TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .exceptionally(_ -> null)
            .join();
  }

  @Override
  public void reportError(@Nullable String error) {
    if (error == null) {
      host.problems().clear(FAULT_KEY);
    } else {
      host.problems()
          .set(FAULT_KEY, Problem.error("failed to reconcile pods and IPPools: " + error));
    }
  }
}
