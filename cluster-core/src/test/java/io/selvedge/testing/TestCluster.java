// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.testing;

import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ClusterSetMembership;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import io.selvedge.model.IpFamily;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.plan.Fabrics;
import io.selvedge.replication.record.RecordSigner;
import io.selvedge.replication.record.SignedRecord;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Builds the signed records with which one cluster takes part in a cluster set. Cluster number
 * {@code n} has the pod CIDR {@code 10.(100+n).0.0/16}. Its first /24 belongs to the connector
 * {@code cloud1}, and its second /24 to the edge {@code edge1}. All clusters have the same Service
 * and fabric CIDRs. The IPv6 pod CIDR is {@code fd00:(100+n)::/48}, with a /64 for each node.
 *
 * @param families the IP families of the pods and the Services
 */
public record TestCluster(String name, int number, List<IpFamily> families) {
  public static final TestCluster BEIJING = new TestCluster("beijing", 0);
  public static final TestCluster SHANGHAI = new TestCluster("shanghai", 1);
  public static final TestCluster SUZHOU = new TestCluster("suzhou", 2);

  private static final Cidr SERVICES = Cidr.parse("10.96.0.0/16");
  private static final Cidr SERVICES_V6 = Cidr.parse("fd00:96::/112");
  private static final Cidr FABRIC = Cidr.parse("100.71.0.0/16");

  /** Creates an IPv4 cluster. */
  public TestCluster(String name, int number) {
    this(name, number, List.of(IpFamily.IPV4));
  }

  public TestCluster withFamilies(IpFamily... others) {
    return new TestCluster(name, number, List.of(others));
  }

  public RecordSigner root() {
    return TestKeys.signer(100 + 5 * number);
  }

  public RecordSigner authority() {
    return TestKeys.signer(101 + 5 * number);
  }

  /** Returns the record key of the connector (node 0) or the edge (node 1). */
  public RecordSigner signer(int node) {
    return TestKeys.signer(102 + 5 * number + node);
  }

  public RecordSubjectId subject(int node) {
    return new RecordSubjectId(name, "uid-" + node);
  }

  public Cidr podCidr() {
    return Cidr.parse("10.%d.0.0/16".formatted(100 + number));
  }

  public Cidr pods(int node) {
    return podCidr().block(24, node);
  }

  public Cidr podCidrV6() {
    return Cidr.parse("fd00:%d::/48".formatted(100 + number));
  }

  public Cidr podsV6(int node) {
    return podCidrV6().block(64, node);
  }

  private SortedSet<Cidr> ofFamilies(Cidr v4, Cidr v6) {
    var cidrs = setOf(v4, v6);
    cidrs.removeIf(cidr -> !families.contains(IpFamily.of(cidr.base())));
    return cidrs;
  }

  public IpAddress publicAddress() {
    return IpAddress.parse("198.51.100." + (10 + number));
  }

  /** Returns this cluster's admission with {@code connector} and {@code edge1} in Communities. */
  public ClusterSetAdmission admission(String... communities) {
    var members = new TreeMap<String, SortedSet<String>>();
    Stream.of(communities)
        .forEach(each -> members.put(each, setOf(ClusterSetAdmission.CLOUD_MEMBER, "edge1")));
    return TestPayloads.admission(
        name,
        root().key(),
        ofFamilies(podCidr(), podCidrV6()),
        setOf(SERVICES, FABRIC),
        ClusterSetAdmission.CONTROL_RANGE.block(ClusterSetAdmission.CONTROL_LENGTH, number),
        setOf(),
        members,
        false);
  }

  public MemberClusterProfile profile() {
    return profile(List.of(bundle(1, authority())), pods(1));
  }

  public MemberClusterProfile profile(List<SignedRecord> trust, Cidr edgePods) {
    var connector =
        new MemberClusterProfile.Connector(
            "cloud1", signer(0).key(), ikeKey(0), 10, List.of(publicAddress()), 0);
    return new MemberClusterProfile(
        "zone-" + number,
        "china",
        trust.stream().map(SignedRecord::bytes).toList(),
        List.of(connector),
        new TreeMap<>(
            Map.of(
                ClusterSetAdmission.CLOUD_MEMBER,
                ofFamilies(pods(0), podsV6(0)),
                "edge1",
                ofFamilies(edgePods, podsV6(1)))),
        false);
  }

  /** Signs an admission as the host. */
  public SignedRecord admit(ClusterSetAdmission admission, long version) {
    return authority()
        .sign(
            ClusterSetAdmission.subject(name, admission.name()),
            new ReplicationScope.ClusterSet(),
            version(version),
            admission);
  }

  /** Signs a profile for this cluster's scope with any key. */
  public SignedRecord sign(RecordSigner writer, MemberClusterProfile profile, long version) {
    return writer.sign(
        MemberClusterProfile.subject(name),
        new ReplicationScope.OfMemberCluster(name),
        version(version),
        profile);
  }

  public SignedRecord bundle(long version, RecordSigner... authorities) {
    var listed = Stream.of(authorities).map(each -> each.key());
    return root()
        .sign(
            new RecordSubjectId(name, "trust"),
            new ReplicationScope.Fabric(),
            version(version),
            new Payload.TrustBundle(listed.toList()));
  }

  public SignedRecord revoke(RecordPublicKey key) {
    return root()
        .sign(
            new RecordSubjectId(name, "key:" + key.hex()),
            new ReplicationScope.Fabric(),
            version(1),
            new Payload.Revocation(key, "test"));
  }

  /** Returns the records that stay within this cluster, including its membership. */
  public List<SignedRecord> localRecords(TestCluster host, String... edgeCommunities) {
    var settings =
        TestPayloads.settings(
            name,
            ofFamilies(podCidr(), podCidrV6()),
            ofFamilies(SERVICES, SERVICES_V6),
            FABRIC,
            new TreeMap<>(Map.of(subject(0), List.of(publicAddress()))),
            1400);
    return List.of(
        bundle(1, authority()),
        authority()
            .sign(
                new RecordSubjectId(name, "fabric"),
                new ReplicationScope.Fabric(),
                version(1),
                settings),
        authority()
            .sign(
                new RecordSubjectId(name, "membership"),
                new ReplicationScope.Fabric(),
                version(1),
                new ClusterSetMembership(
                    host.name,
                    host.root().key(),
                    true,
                    new TreeSet<>(),
                    new TreeSet<>(),
                    new TreeSet<>(),
                    0)),
        grant(0, "cloud1", setOf(NodeRole.CLOUD, NodeRole.CONNECTOR), setOf()),
        grant(1, "edge1", setOf(NodeRole.EDGE), setOf(edgeCommunities)));
  }

  /** Returns the admissions and profiles of a set in which all clusters share one Community. */
  public static List<SignedRecord> sharedRecords(
      String community, TestCluster host, TestCluster... members) {
    return Stream.concat(Stream.of(host), Stream.of(members))
        .flatMap(each ->
            Stream.of(
                host.admit(each.admission(community), 1),
                each.sign(each.authority(), each.profile(), 1)))
        .toList();
  }

  private SignedRecord grant(
      int node, String nodeName, SortedSet<NodeRole> roles, SortedSet<String> communities) {
    var grant =
        TestPayloads.grant(
            nodeName,
            roles,
            nodeName,
            "",
            "",
            FABRIC.address(10L + node),
            ofFamilies(pods(node), podsV6(node)),
            List.of(),
            communities,
            new TreeSet<>(),
            signer(node).key(),
            ikeKey(node));
    return authority()
        .sign(subject(node), new ReplicationScope.OfNode(subject(node)), version(1), grant);
  }

  private IkeKey ikeKey(int node) {
    return Fabrics.ikeKey(1_000 + 5 * number + node);
  }

  private static RecordVersion version(long sequence) {
    return new RecordVersion(1, sequence);
  }

  @SafeVarargs
  private static <T extends Comparable<? super T>> SortedSet<T> setOf(T... values) {
    var set = new TreeSet<T>();
    for (T each : values) {
      set.add(each);
    }
    return set;
  }
}
