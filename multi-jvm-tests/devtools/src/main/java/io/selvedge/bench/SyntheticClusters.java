// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.authority.clusterset.ClusterRanges;
import io.selvedge.authority.clusterset.ClusterSetState;
import io.selvedge.model.AuthorityConstraints;
import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterAdmission;
import io.selvedge.model.ClusterProfile;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.Scope;
import io.selvedge.model.Subject;
import io.selvedge.pki.IkeKeys;
import io.selvedge.pki.RecordKeyPair;
import io.selvedge.replication.record.RecordSigner;
import java.security.SecureRandom;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Generates members of a cluster set that have their own keys and signed profiles, but no real
 * hosts. Member {@code n} has the pod CIDR {@code 10.(100+n).0.0/16} and one connector.
 */
record SyntheticClusters(int size) {
    private static final RecordVersion VERSION = new RecordVersion(0, 1);

    List<String> names() {
        return IntStream.range(0, size).mapToObj(SyntheticClusters::name).toList();
    }

    /**
     * Returns a Cluster for each member, and a Community that they share with the real clusters.
     */
    String manifests(List<String> realClusters) {
        var clusters =
                names().stream()
                        .map(
                                "apiVersion: fabedge.io/v1alpha1\nkind: Cluster\nmetadata: { name: %s }\n---\n"
                                        ::formatted)
                        .collect(Collectors.joining());
        var members =
                Stream.concat(realClusters.stream(), names().stream())
                        .map(cluster -> cluster + "." + ClusterAdmission.CLOUD_MEMBER)
                        .collect(Collectors.joining(", "));
        return clusters
                + """
                apiVersion: fabedge.io/v1alpha1
                kind: Community
                metadata: { name: synthetic }
                spec: { members: [%s] }
                """
                        .formatted(members);
    }

    /** Returns the state of a host after all members have joined it. */
    ClusterSetState admit(ClusterSetState before) {
        var random = new SecureRandom();
        var state = before;
        for (int i = 0; i < size; i++) {
            var name = name(i);
            var root = signer(random);
            var authority = signer(random);
            var pods = Cidr.parse("10.%d.0.0/16".formatted(100 + i));
            var bundle =
                    root.sign(
                            new Subject(name, "trust"),
                            new Scope.Fabric(),
                            VERSION,
                            new Payload.TrustBundle(
                                    List.of(
                                            new Payload.TrustBundle.Authority(
                                                    authority.key(),
                                                    new AuthorityConstraints.Unconstrained()))));
            var connector =
                    new ClusterProfile.Connector(
                            "cloud1",
                            signer(random).key(),
                            IkeKeys.generate(random).ikeKey(),
                            1,
                            List.of(IpAddress.parse("192.0.2." + (1 + i))),
                            0);
            var members = new TreeMap<String, SortedSet<Cidr>>();
            members.put(ClusterAdmission.CLOUD_MEMBER, new TreeSet<>(List.of(pods.block(24, 0))));
            var profile =
                    new ClusterProfile(
                            name,
                            "synthetic",
                            List.of(bundle.bytes()),
                            List.of(connector),
                            members,
                            false);
            state =
                    state.admit(
                            new ClusterRanges(
                                    name,
                                    new TreeSet<>(List.of(pods)),
                                    new TreeSet<>(List.of(Cidr.parse("10.96.0.0/16")))),
                            root.key(),
                            authority.sign(
                                    ClusterProfile.subject(name),
                                    new Scope.OfCluster(name),
                                    VERSION,
                                    profile));
        }
        return state;
    }

    private static String name(int number) {
        return "synthetic" + number;
    }

    private static RecordSigner signer(SecureRandom random) {
        var keys = RecordKeyPair.generate(random);
        return new RecordSigner(keys.privateKey(), keys.recordKey());
    }
}
