// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cloud;

import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Role;
import io.selvedge.pki.IkeKeys;
import io.selvedge.replication.trust.View;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The cloud nodes that the records name now. Thread-safe. */
record CloudGrants(Supplier<View> believed) {
    SortedSet<String> names() {
        return all().map(NodeGrant::name).collect(Collectors.toCollection(TreeSet::new));
    }

    /** Whether one of them holds a certificate, which alone outlives a removal. */
    boolean hold(X509Certificate certificate) {
        var key = IkeKeys.ikeKey(certificate.getPublicKey());
        return all().anyMatch(grant -> grant.ikeKey().equals(key));
    }

    /** The addresses of their machines, by their fabric addresses. */
    Map<IpAddress, List<IpAddress>> machines() {
        return all().collect(Collectors.toMap(NodeGrant::fabricAddress, this::addresses));
    }

    private List<IpAddress> addresses(NodeGrant grant) {
        var view = believed.get();
        var node = view.nodeAt(grant.fabricAddress());
        var endpoint = node == null ? null : view.endpoint(node);
        return endpoint == null ? grant.publicAddresses() : endpoint.payload().addresses();
    }

    private Stream<NodeGrant> all() {
        return believed.get().grants().values().stream()
                .map(View.Believed::payload)
                .filter(grant -> grant.roles().contains(Role.CLOUD));
    }
}
