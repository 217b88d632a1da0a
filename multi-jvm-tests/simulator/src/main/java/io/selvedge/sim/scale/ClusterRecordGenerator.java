// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.scale;

import io.selvedge.model.AuthorityConstraints;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterAdmission;
import io.selvedge.model.ClusterMembership;
import io.selvedge.model.ClusterProfile;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.Role;
import io.selvedge.model.Scope;
import io.selvedge.model.Subject;
import io.selvedge.replication.node.RecordReplica;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * Generates the records of one cluster in a scale simulation. Cluster 0 is the host. In each
 * cluster, node 0 is the connector and all other nodes are edges. All nodes of all clusters are in
 * one shared Community.
 *
 * @param nodes the number of nodes, including the connector
 */
record ClusterRecordGenerator(int number, int nodes) {
    private static final String COMMUNITY = "all";
    private static final Cidr PODS = Cidr.parse("10.0.0.0/8");
    private static final Cidr SERVICES = Cidr.parse("172.21.0.0/16");
    private static final Cidr FABRIC = Cidr.parse("172.20.0.0/16");
    private static final Cidr PUBLIC = Cidr.parse("198.18.0.0/15");
    private static final RecordVersion VERSION = new RecordVersion(1, 1);
    private static final int EDGES_PER_SITE = 10;

    /** The size of a P-256 SubjectPublicKeyInfo. */
    private static final int IKE_KEY_BYTES = 91;

    String name() {
        return "cluster" + number;
    }

    Subject subject(int node) {
        return new Subject(name(), nodeName(node));
    }

    RecordReplica.Identity identity(int node) {
        return new RecordReplica.Identity(subject(node), signer(node), root().key());
    }

    IpAddress fabricAddress(int node) {
        return FABRIC.address(1L + node);
    }

    IpAddress controlAddress() {
        return controlCidr().address(connector().offset());
    }

    Cidr pods(int node) {
        return podCidr().block(24, node);
    }

    /** Returns the records that stay within the cluster. */
    List<SignedRecord> localRecords() {
        var community = number == 0 ? COMMUNITY : host().name() + "/" + COMMUNITY;
        var settings =
                new Payload.FabricSettings(
                        name(),
                        setOf(podCidr()),
                        setOf(SERVICES),
                        FABRIC,
                        new TreeMap<>(Map.of(subject(0), connector().publicAddresses())),
                        1400);
        var membership = new ClusterMembership(host().name(), host().root().key(), true);
        var records = new ArrayList<SignedRecord>();
        var edges = new TreeSet<Subject>();
        for (int node = 0; node < nodes; node++) {
            records.add(
                    publish(
                            subject(node),
                            new Scope.OfNode(subject(node)),
                            grant(node, community)));
            if (node > 0) {
                edges.add(subject(node));
            }
        }
        records.add(trustBundle());
        records.add(publish(new Subject(name(), "fabric"), new Scope.Fabric(), settings));
        records.add(publish(new Subject(name(), "membership"), new Scope.Fabric(), membership));
        records.add(
                publish(
                        new Subject(name(), "community:" + community),
                        new Scope.OfCommunity(community),
                        new Payload.Community(community, edges)));
        return records;
    }

    /** Returns the cluster's admission and profile, which the nodes of all clusters store. */
    List<SignedRecord> sharedRecords() {
        var members = new TreeMap<String, SortedSet<Cidr>>();
        members.put(ClusterAdmission.CLOUD_MEMBER, setOf(pods(0)));
        IntStream.range(1, nodes).forEach(edge -> members.put(nodeName(edge), setOf(pods(edge))));
        var communities = new TreeMap<String, SortedSet<String>>();
        communities.put(COMMUNITY, new TreeSet<>(members.keySet()));
        var admission =
                new ClusterAdmission(
                        name(),
                        root().key(),
                        setOf(podCidr()),
                        new TreeSet<>(List.of(SERVICES, FABRIC)),
                        controlCidr(),
                        new TreeSet<>(),
                        communities,
                        false);
        var profile =
                new ClusterProfile(
                        name(),
                        "region",
                        List.of(trustBundle().bytes()),
                        List.of(connector()),
                        members,
                        false);
        return List.of(
                host().publish(
                                ClusterAdmission.subject(host().name(), name()),
                                new Scope.ClusterSet(),
                                admission),
                publish(ClusterProfile.subject(name()), new Scope.OfCluster(name()), profile));
    }

    private Payload grant(int node, String community) {
        return new Payload.NodeGrant(
                nodeName(node),
                new TreeSet<>(node == 0 ? List.of(Role.CLOUD, Role.CONNECTOR) : List.of(Role.EDGE)),
                site(node),
                "",
                "",
                fabricAddress(node),
                setOf(pods(node)),
                List.of(),
                node == 0 ? new TreeSet<>() : setOf(community),
                new TreeSet<>(),
                signer(node).key(),
                new IkeKey(keyBytes(IKE_KEY_BYTES, node)));
    }

    private static String site(int node) {
        return "site" + Math.ceilDiv(node, EDGES_PER_SITE);
    }

    private ClusterProfile.Connector connector() {
        return new ClusterProfile.Connector(
                nodeName(0),
                signer(0).key(),
                new IkeKey(keyBytes(IKE_KEY_BYTES, 0)),
                1,
                List.of(PUBLIC.address(1L + number)),
                0);
    }

    private SignedRecord trustBundle() {
        var authority =
                new Payload.TrustBundle.Authority(
                        authority().key(), new AuthorityConstraints.Unconstrained());
        return root().sign(
                        new Subject(name(), "trust"),
                        new Scope.Fabric(),
                        VERSION,
                        new Payload.TrustBundle(List.of(authority)));
    }

    private SignedRecord publish(Subject subject, Scope scope, Payload payload) {
        return authority().sign(subject, scope, VERSION, payload);
    }

    private ClusterRecordGenerator host() {
        return new ClusterRecordGenerator(0, nodes);
    }

    private Cidr podCidr() {
        return PODS.block(16, number);
    }

    private Cidr controlCidr() {
        return ClusterAdmission.CONTROL_RANGE.block(ClusterAdmission.CONTROL_LENGTH, number);
    }

    private Signer root() {
        return signer(nodes);
    }

    private Signer authority() {
        return signer(nodes + 1);
    }

    private Signer signer(int index) {
        return new FakeRecordSignatures.ChecksumSigner(new RecordPublicKey(keyBytes(32, index)));
    }

    private Bytes keyBytes(int size, int index) {
        return Bytes.of(ByteBuffer.allocate(size).putInt(number).putInt(index).array());
    }

    private static String nodeName(int node) {
        return node == 0 ? "cloud1" : "edge" + node;
    }

    private static <T> SortedSet<T> setOf(T value) {
        return new TreeSet<>(List.of(value));
    }
}
