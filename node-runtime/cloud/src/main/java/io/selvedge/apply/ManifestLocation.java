// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import io.selvedge.authority.files.AuthorityFolders;
import io.selvedge.authority.files.AuthoritySettings;
import io.selvedge.authority.files.RecordKeyFile;
import io.selvedge.authority.files.RegistrationsFolder;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.dryrun.FabricSnapshot;
import io.selvedge.intent.directory.FolderIntent;
import io.selvedge.intent.manifest.EffectiveIntent;
import io.selvedge.intent.manifest.HostResolver;
import io.selvedge.model.IpAddress;
import io.selvedge.node.settings.Identity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.node.store.RecordFile;
import io.selvedge.replication.record.RecordVerifier;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The locations of an authority's manifests and state on a local cloud node. The node does not have to be running.
 * @param key the file with the authority's record signing key
 */
public record ManifestLocation(NodeSettings node, AuthorityFolders folders, Path key) {
    /**
     * Reads the locations from the configuration file of the cloud node.
     */
    public static ManifestLocation of(Path config) {
        var node = NodeSettings.load(config);
        var authority = AuthoritySettings.of(node);
        if (authority.folders() == null) {
            throw new CommandException(
                    ExitCode.USAGE,
                    ("%s sets neither intent.folder nor intent.kubernetes; use the" + " configuration of the cloud node that reads the manifests")
                            .formatted(config));
        }
        if (Files.notExists(authority.folders().state())) {
            throw new CommandException(
                    ExitCode.FAILED,
                    ("the authority directory %s is missing; see" + " docs/authority-backup.md to restore it")
                            .formatted(authority.folders().state()));
        }
        return new ManifestLocation(node, authority.folders(), authority.key());
    }

    public FolderIntent manifests() {
        if (folders.cluster() != null) {
            throw new CommandException(
                    ExitCode.USAGE,
                    "this fabric reads its desired state from Kubernetes. View it" + " with 'kubectl get nodes,communities,fabrics' and change it" + " with 'kubectl apply'; in a lab, use 'selvedge lab kubectl --" + " ...'");
        }
        return new FolderIntent(folders.intent());
    }

    /**
     * Returns the effective intent, based on the last valid manifests that the authority saved.
     */
    EffectiveIntent standing() {
        return new EffectiveIntent(folders.lastGood(), once(HostResolver.ofThisMachine()));
    }

    /**
     * Returns a resolver that resolves each host name only once, so that a changed DNS answer does not appear as part of a manifest change.
     */
    private static HostResolver once(HostResolver resolver) {
        var known = new ConcurrentHashMap<String, List<IpAddress>>();
        return host -> {
            var before = known.get(host);
            if (before == null) {
                before = resolver.resolve(host);
                known.put(host, before);
            }
            return before;
        };
    }

    /**
     * Returns the path of the node's control socket.
     */
    public Path socket() {
        return node.socket();
    }

    RegistrationsFolder.Reading registered() throws IOException {
        return new RegistrationsFolder(folders.registrations()).read();
    }

    /**
     * Returns a snapshot of the fabric, built from the records that the node stores on disk.
     */
    FabricSnapshot ground(RegistrationsFolder.Reading registered) throws IOException {
        var identity = Identity.load(node.enrolment());
        var held = new ArrayList<>(identity.records());
        var records = node.dataDir().resolve("records");
        if (Files.isDirectory(records)) {
            held.addAll(RecordFile.peek(records, new RecordVerifier()));
        }
        return new FabricSnapshot(
                identity.subject().cluster(),
                identity.root(),
                RecordKeyFile.read(key).key(),
                held,
                registered.byNode());
    }
}
