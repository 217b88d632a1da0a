// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.enrollment.AuthorityFolder;
import io.selvedge.enrollment.NodeEnrolment;
import io.selvedge.enrollment.OfflineAuthority;
import io.selvedge.enrollment.RootFolder;
import io.selvedge.intent.IntentResult;
import io.selvedge.intent.directory.FolderIntent;
import io.selvedge.model.Cidr;
import io.selvedge.model.Intent;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Role;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.SignedRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Enrolls all nodes of a lab offline, with the same three steps that an administrator runs with {@code selvedge enroll}: create the root, create the authority, and enroll the nodes.
 */
final class FolderEnroller {
    private FolderEnroller() {}

    /**
     * Enrolls all nodes of the manifests, with a fabric prefix that does not overlap the underlay.
     *
     * @throws LabException if the manifests are invalid
     */
    static Fabric enrol(LabPaths paths, LabTopology topology) {
        var intent = intent(paths);
        var publisher = publisher(intent);
        var random = new SecureRandom();
        var folders = new TreeMap<String, Path>();
        intent.nodes().keySet().forEach(node -> folders.put(node, paths.enrolment(node)));
        try {
            var root = RootFolder.make(paths.offlineRoot(), random);
            var authority =
                    AuthorityFolder.make(
                            paths.authority(publisher),
                            root.signer(),
                            intent.fabric().cluster(),
                            random);
            var decisions = new OfflineAuthority(paths.journal(publisher), underlay(topology));
            var enrolled = new NodeEnrolment(authority, paths.intent(), decisions).enrol(folders);
            if (!enrolled.problems().isEmpty()) {
                throw refused(enrolled.problems());
            }
            return fabric(publisher, intent, enrolled);
        } catch (IOException failed) {
            throw new LabException("failed to enroll the nodes: " + failed.getMessage(), failed);
        }
    }

    static Intent intent(LabPaths paths) {
        return switch (new FolderIntent(paths.intent()).read()) {
            case IntentResult.Loaded(var intent, _, _) -> intent;
            case IntentResult.Refused(var errors) -> throw refused(errors);
            case IntentResult.Unreadable(var reason) -> throw new LabException(reason);
        };
    }

    private static LabException refused(Collection<?> errors) {
        return new LabException(
                errors.stream().map(Object::toString).collect(Collectors.joining("\n")));
    }

    /**
     * Selects the node that runs the authority: the first cloud node that is a connector, or otherwise the first cloud node.
     */
    private static String publisher(Intent intent) {
        var cloud =
                intent.nodes().values().stream()
                        .filter(node -> node.roles().contains(Role.CLOUD))
                        .toList();
        return cloud.stream()
                .filter(node -> intent.fabric().connectors().containsKey(node.name()))
                .findFirst()
                .or(() -> cloud.stream().findFirst())
                .map(Intent.NodeIntent::name)
                .orElseThrow(() ->
                        new LabException(
                                "the manifests declare no cloud node to run the" + " authority; add a Node without the edge label"));
    }

    private static SortedSet<Cidr> underlay(LabTopology topology) {
        var routes = new TreeSet<Cidr>();
        topology.sites().forEach(site -> routes.add(site.subnet()));
        topology.sites().forEach(site -> routes.add(topology.transfer(site)));
        return routes;
    }

    private static Fabric fabric(String publisher, Intent intent, NodeEnrolment.Enrolled enrolled) {
        var members = new TreeMap<String, Fabric.Member>();
        for (var grant : enrolled.grants()) {
            members.put(grant.name(), member(intent, grant));
        }
        return new Fabric(publisher, guarded(enrolled.published()), members);
    }

    private static Fabric.Member member(Intent intent, NodeGrant grant) {
        var name = intent.fabric().cluster() + "." + grant.name();
        var communities =
                intent.communities().values().stream()
                        .filter(one -> one.members().contains(name))
                        .map(Intent.CommunityIntent::name)
                        .toList();
        return new Fabric.Member(
                grant.name(),
                grant.roles().stream().map(Role::toString).toList(),
                grant.site(),
                grant.fabricAddress().toString(),
                communities);
    }

    private static List<Cidr> guarded(List<SignedRecord> published) {
        var guarded = new ArrayList<Cidr>();
        for (var record : published) {
            if (record.statement().map(DecodedRecord::payload).orElse(null)
                    instanceof FabricSettings settings) {
                guarded.addAll(settings.clusterCidrs());
                guarded.addAll(settings.serviceCidrs());
                guarded.add(settings.fabricCidr());
            }
        }
        return guarded;
    }
}
