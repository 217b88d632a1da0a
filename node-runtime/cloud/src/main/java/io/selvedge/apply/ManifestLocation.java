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
 * Where an authority reads its manifests: a cloud node of this machine, which may run.
 *
 * @param key the file of the authority's record key
 */
public record ManifestLocation(NodeSettings node, AuthorityFolders folders, Path key) {
    /** By the settings of the cloud node. */
    public static ManifestLocation of(Path config) {
        var node = NodeSettings.load(config);
        var authority = AuthoritySettings.of(node);
        if (authority.folders() == null) {
            throw new CommandException(
                    ExitCode.USAGE,
                    "%s has no intent.folder, nor intent.kubernetes: name the settings of the cloud node that reads the manifests"
                            .formatted(config));
        }
        if (Files.notExists(authority.folders().state())) {
            throw new CommandException(
                    ExitCode.FAILED,
                    "the authority's folder %s is lost: docs/authority-backup.md says how it comes back"
                            .formatted(authority.folders().state()));
        }
        return new ManifestLocation(node, authority.folders(), authority.key());
    }

    public FolderIntent manifests() {
        if (folders.cluster() != null) {
            throw new CommandException(
                    ExitCode.USAGE,
                    "what is wanted here stands in Kubernetes: see and change it by 'kubectl get nodes,communities,fabrics' and 'kubectl apply'; in a lab by 'selvedge lab kubectl -- ...'");
        }
        return new FolderIntent(folders.intent());
    }

    /** What counts by now, as the authority keeps it. */
    EffectiveIntent standing() {
        return new EffectiveIntent(folders.lastGood(), once(HostResolver.ofThisMachine()));
    }

    /** Asks for each name once: that it has another address by now is no part of a change. */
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

    /** The socket on which the node answers. */
    public Path socket() {
        return node.socket();
    }

    RegistrationsFolder.Reading registered() throws IOException {
        return new RegistrationsFolder(folders.registrations()).read();
    }

    /** The fabric as the node keeps it on disk. */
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
