// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.disk.AtomicFile;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.plan.NodeNetworkPlanner;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.SignedRecordFilters;
import io.selvedge.replication.trust.TrustedFabricView;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the grants and plans of authority nodes that are added to a running fabric. */
class AuthorityNodeTopologyTest {
  @TempDir private Path temp = Path.of("");

  @ParameterizedTest
  @ValueSource(strings = {"", "cloudCNI: flannel"})
  void edgesFindNewAuthorityNodesWhichNeedNoConnectorToReachEachOther(String cni)
      throws IOException {
    AtomicFile.write(
        temp.resolve("intent/all.yaml"),
        """
        apiVersion: selvedge.io/v1alpha1
        kind: Fabric
        metadata: { name: beijing }
        spec:
          %s
          clusterCIDRs: [10.244.0.0/16]
          serviceCIDRs: [10.96.0.0/16]
          connectors: [{ node: a, publicAddresses: [203.0.113.1] }]
        """
                .formatted(cni)
            + node("a", "connector", 0)
            + node("b", "selvedge-authority", 1)
            + node("c", "selvedge-authority", 2)
            + node("absent", "selvedge-authority", 3)
            + node("edge", "edge", 4));
    var random = new SecureRandom();
    var root = RootKeyDirectory.create(temp.resolve("root"), random).signer();
    var authority = AuthorityDirectory.create(temp.resolve("authority"), root, "beijing", random);
    var issuer =
        new OfflineNodeGrantIssuer(
            JournalSettings.parse("h2", "", authority.path()), new TreeSet<>());
    var admin = new NodeEnrollmentAdmin(authority, temp.resolve("intent"), issuer);
    enroll(admin, "a", "edge");
    var records = new ArrayList<>(enroll(admin, "b", "c"));
    var edge = identity("edge");
    var b = identity("b");
    var c = identity("c");

    var known = new ArrayList<>(edge.records());
    var connector = identity("a").subject();
    records.stream().filter(each -> each.subject().equals(connector)).forEach(known::add);
    var edgeView =
        TrustedFabricView.of(
            SignedRecordFilters.decoded(SignedRecordFilters.newest(known)), root.key());
    assertThat(edgeView.nodeGrant(b.subject())).isNull();
    assertThat(Objects.requireNonNull(edgeView.nodeGrant(connector)).backbone())
        .containsExactlyInAnyOrder(b.subject(), c.subject());
    var scope = new ReplicationScope.OfNode(b.subject());
    assertThat(edgeView.subscriptions(edge.subject()).scopes()).contains(scope);

    for (var node : List.of(b, c)) {
      var endpoint =
          new Payload.Endpoint(
              List.of(IpAddress.parse(node.equals(b) ? "192.168.0.2" : "192.168.0.3")), 500, 1);
      records.add(
          node.signer()
              .sign(
                  node.subject(),
                  new ReplicationScope.OfNode(node.subject()),
                  new RecordVersion(1, 1),
                  endpoint));
    }
    var view = TrustedFabricView.of(SignedRecordFilters.decoded(records), root.key());
    assertThat(view.scopeAcl(edge.subject()).covers(scope)).isTrue();
    var plan = NodeNetworkPlanner.plan(b.subject(), view, SmallFabric.DEFAULTS);
    assertThat(Objects.requireNonNull(plan.peers().get(c.subject())).connection()).isNotNull();

    NodeIdentity.storeRoles(temp.resolve("b"), Set.of(NodeRole.AGENT));
    assertThat(identity("b").grant()).isEqualTo(b.grant().withRoles(List.of(NodeRole.AGENT)));
  }

  private List<SignedRecord> enroll(NodeEnrollmentAdmin admin, String... nodes) throws IOException {
    var directories = new TreeMap<String, Path>();
    List.of(nodes).forEach(node -> directories.put(node, temp.resolve(node)));
    return admin.enroll(directories).published();
  }

  private NodeIdentity identity(String node) throws IOException {
    return NodeIdentity.load(temp.resolve(node));
  }

  private static String node(String name, String role, int subnet) {
    return """
    ---
    apiVersion: v1
    kind: Node
    metadata: { name: %s, labels: { node-role.kubernetes.io/%s: "" } }
    spec: { podCIDR: 10.244.%d.0/24 }
    """
        .formatted(name, role, subnet);
  }
}
