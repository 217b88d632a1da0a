// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Collections;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Admits a cluster to a cluster set, and limits what the cluster may claim. The host's authority
 * publishes one admission for each cluster, including the host, in the {@link Scope.ClusterSet}
 * scope.
 *
 * @param root the cluster's own root key, from which all its records derive their trust
 * @param podCidrs the only prefixes in which the cluster may claim addresses
 * @param reservedCidrs the cluster's Service and fabric CIDRs, which are not routed between
 *     clusters but which no cluster's pod CIDRs may overlap
 * @param controlCidr the /16 within {@link #CONTROL_RANGE} that contains the control addresses of
 *     the cluster's connectors
 * @param exportNamespaces the namespaces from which the cluster may export Services; if empty, all
 *     namespaces that do not start with {@code kube-}
 * @param communities this cluster's members of each shared Community, by Community name. A member
 *     is the name of an edge or {@link #CLOUD_MEMBER}.
 * @param removed whether the membership has ended. The pod CIDRs then stay unreachable, so that
 *     packets for them do not leave a node unencrypted.
 */
public record ClusterAdmission(
        String name,
        RecordPublicKey root,
        SortedSet<Cidr> podCidrs,
        SortedSet<Cidr> reservedCidrs,
        Cidr controlCidr,
        SortedSet<String> exportNamespaces,
        SortedMap<String, SortedSet<String>> communities,
        boolean removed)
        implements Payload {

    /** The range of all control addresses, from the reserved class E (RFC 1112, section 4). */
    public static final Cidr CONTROL_RANGE = Cidr.parse("244.0.0.0/6");

    public static final int CONTROL_LENGTH = 16;

    /**
     * The limit on the pod CIDRs of a cluster, because nodes compare and pair the CIDRs of all
     * clusters. An admission with more is still readable, so that its CIDRs can be blocked.
     */
    public static final int MAX_POD_CIDRS = 16;

    /** The Community member that represents all cloud pods of a cluster, as in FabEdge. */
    public static final String CLOUD_MEMBER = "connector";

    private static final Pattern LABEL = Pattern.compile("[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?");

    public ClusterAdmission {
        requireLabel("cluster", name);
        if (controlCidr.length() != CONTROL_LENGTH || !CONTROL_RANGE.contains(controlCidr)) {
            throw new IllegalArgumentException(
                    "the control CIDR must be a /%d in %s, got %s"
                            .formatted(CONTROL_LENGTH, CONTROL_RANGE, controlCidr));
        }
        podCidrs = Collections.unmodifiableSortedSet(new TreeSet<>(podCidrs));
        reservedCidrs = Collections.unmodifiableSortedSet(new TreeSet<>(reservedCidrs));
        exportNamespaces = Collections.unmodifiableSortedSet(new TreeSet<>(exportNamespaces));
        var copy = new TreeMap<String, SortedSet<String>>();
        communities.forEach((community, members) ->
                copy.put(community, Collections.unmodifiableSortedSet(new TreeSet<>(members))));
        communities = Collections.unmodifiableSortedMap(copy);
    }

    private static void requireLabel(String kind, String name) {
        if (!LABEL.matcher(name).matches()) {
            throw new IllegalArgumentException(
                    "the name of a %s must be a DNS label (RFC 1123)".formatted(kind));
        }
    }

    /** Returns the subject under which a host publishes the admission of a cluster. */
    public static Subject subject(String host, String cluster) {
        return new Subject(host, "admission:" + cluster);
    }

    /** Returns whether the prefix is entirely within the cluster's pod CIDRs. */
    public boolean permits(Cidr prefix) {
        return Cidr.merged(podCidrs).stream().anyMatch(own -> own.contains(prefix));
    }

    public boolean mayExport(String namespace) {
        return exportNamespaces.isEmpty()
                ? !namespace.startsWith("kube-")
                : exportNamespaces.contains(namespace);
    }

    /** Returns the address at which other clusters probe a connector and send it gossip. */
    public IpAddress controlAddress(ClusterProfile.Connector connector) {
        return controlCidr.address(connector.offset());
    }

    @Override
    public RecordType type() {
        return RecordType.CLUSTER_ADMISSION;
    }
}
