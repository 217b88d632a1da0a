// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.setup;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.authority.LocalRoutes;
import io.selvedge.authority.files.AuthorityFolders;
import io.selvedge.disk.AtomicFile;
import io.selvedge.disk.SecretFolder;
import io.selvedge.enrollment.AuthorityFolder;
import io.selvedge.enrollment.NodeEnrolment;
import io.selvedge.enrollment.OfflineAuthority;
import io.selvedge.intent.IntentKind;
import io.selvedge.kube.client.ClusterClient;
import io.selvedge.node.install.Installation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Makes of this machine the cloud node that reads a cluster's intent. The authority comes in a
 * Secret, which is deleted once it is on this disk: Kubernetes keeps no key of the fabric. Whatever
 * interrupts it, the same again goes on.
 *
 * @param config the node's settings, written last; its enrolment lies beside them
 * @param state where the authority's folder and the node's data go
 */
public record FirstConnector(ClusterClient cluster, String node, Path config, Path state) {
    private static final String SECRETS = "/api/v1/namespaces/selvedge/secrets";
    private static final List<String> FILES =
            List.of(
                    AuthorityFolders.KEY_FILE,
                    AuthorityFolders.CA_KEY,
                    AuthorityFolders.CA_CERTIFICATE,
                    AuthorityFolders.TRUST_FILE,
                    "root.pub");

    /** What is waited for, or null when it is done. */
    public @Nullable String advance() throws IOException {
        if (Files.exists(config)) {
            return null;
        }
        var fabrics = cluster.list(IntentKind.FABRIC, "");
        if (fabrics.isEmpty()) {
            return "a Fabric, as the chart makes it";
        }
        if (!fabrics.getFirst().at("/spec/connectors/0/node").asText().equals(node)) {
            return "'selvedge join' in this pod: the Fabric's first connector alone begins by itself";
        }
        if (fabrics.getFirst().has("status")) {
            // Begun anew, it would know no edge, and none would know its keys.
            return "%s and %s from a backup: this fabric has run before, and this host has nothing of it"
                    .formatted(config.getParent(), state);
        }
        var folder = state.resolve("authority");
        if (Files.notExists(folder) && !fetch(folder, ClusterClient.name(fabrics.getFirst()))) {
            return "the authority: kubectl -n selvedge create secret generic authority --from-file=FOLDER";
        }
        var enrolment = config.resolveSibling("enrolment");
        if (Files.notExists(enrolment)) {
            enrol(new AuthorityFolder(folder), fabrics, enrolment);
        }
        cluster.send("DELETE", SECRETS + "/authority", null);
        AtomicFile.write(
                config,
                """
                selvedge.node {
                  name = "%1$s", data-dir = "%2$s", enrolment = "%3$s"
                  intent { kubernetes = in-cluster, state = "%4$s", registrations = "%4$s/registrations" }
                  authority { journal = "h2:%4$s/journal", tokens.accepted = on }
                }
                """
                        .formatted(node, state.resolve("node"), enrolment, folder));
        return null;
    }

    /** Nothing is kept of a wrong one, so that another can take its place. */
    private boolean fetch(Path folder, String fabric) throws IOException {
        var secrets = cluster.list(SECRETS + "?fieldSelector=metadata.name%3Dauthority");
        if (secrets.isEmpty()) {
            return false;
        }
        var data = secrets.getFirst().path("data");
        if (data.has("root.key") || !FILES.stream().allMatch(data::has)) {
            throw wrong(
                    "is not the folder that 'selvedge enrol authority' made, with "
                            + String.join(", ", FILES));
        }
        var made = SecretFolder.begin(folder);
        for (var file : FILES) {
            AtomicFile.writeSecret(made.half().resolve(file), data.path(file).binaryValue());
        }
        var whose = new AuthorityFolder(made.half()).fabric();
        if (!whose.equals(fabric)) {
            throw wrong("is of the fabric %s, and cluster.name is %s".formatted(whose, fabric));
        }
        made.finish();
        return true;
    }

    private static IOException wrong(String how) {
        return new IOException("the Secret 'authority' " + how + ": delete it, and make it anew");
    }

    /** By all that bears on its own addresses; the authority reads the rest once it runs. */
    private void enrol(AuthorityFolder authority, List<ObjectNode> fabrics, Path enrolment)
            throws IOException {
        var objects = new ArrayList<>(fabrics);
        objects.addAll(cluster.list(IntentKind.NODE, "?fieldSelector=metadata.name%3D" + node));
        for (var kind : IntentKind.withoutServices()) {
            if (!Set.of(IntentKind.FABRIC, IntentKind.NODE, IntentKind.COMMUNITY).contains(kind)) {
                objects.addAll(cluster.list(kind, ""));
            }
        }
        var manifests = Files.createTempDirectory("cluster");
        try {
            for (var object : objects) {
                var kind = object.path("kind").asText().toLowerCase(Locale.ROOT);
                var file = manifests.resolve(kind + "-" + ClusterClient.name(object) + ".json");
                Files.writeString(file, object.toPrettyString());
            }
            var journal = JournalSettings.parse("h2", "", authority.folder());
            new NodeEnrolment(
                            authority, manifests, new OfflineAuthority(journal, LocalRoutes.read()))
                    .enrol(new TreeMap<>(Map.of(node, enrolment)));
        } finally {
            Installation.delete(manifests);
        }
    }
}
