// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import io.selvedge.authority.files.AuthorityDirectories;
import io.selvedge.authority.files.AuthoritySettings;
import io.selvedge.authority.files.NodeKeyRegistrationStore;
import io.selvedge.authority.files.RecordSigningKeyFile;
import io.selvedge.cli.support.CommandException;
import io.selvedge.dryrun.FabricSnapshot;
import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.directory.ManifestDirectoryReader;
import io.selvedge.intent.manifest.EffectiveIntentBuilder;
import io.selvedge.intent.manifest.HostnameResolver;
import io.selvedge.model.IpAddress;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.node.store.FileRecordStore;
import io.selvedge.replication.record.RecordVerifier;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The locations of an authority's manifests and state on a local cloud node. The node does not have
 * to be running.
 *
 * @param key the file with the authority's record signing key
 */
public record LocalAuthorityPaths(NodeSettings node, AuthorityDirectories directories, Path key) {
  /** The error for a command that changes manifest files, if the fabric has none. */
  public static final String USE_KUBECTL =
      "this fabric reads its desired state from Kubernetes; change it with 'kubectl apply' or"
          + " 'kubectl delete', and then wait for the nodes with 'selvedge status --wait'";

  /** Reads the locations from the configuration file of the cloud node. */
  public static LocalAuthorityPaths of(Path config) {
    var node = NodeSettings.load(config);
    var authority = AuthoritySettings.of(node);
    if (authority.directories() == null) {
      throw CommandException.usage(
          ("%s sets neither intent.folder nor intent.kubernetes; use the"
                  + " configuration of the cloud node that reads the manifests")
              .formatted(config));
    }
    if (Files.notExists(authority.directories().state())) {
      throw CommandException.failed(
          ("the authority directory %s is missing; see"
                  + " docs/how-to/back-up-and-restore.md to restore it")
              .formatted(authority.directories().state()));
    }
    return new LocalAuthorityPaths(node, authority.directories(), authority.key());
  }

  public ManifestDirectoryReader manifests() {
    if (directories.cluster() != null) {
      throw CommandException.usage(USE_KUBECTL);
    }
    return new ManifestDirectoryReader(directories.intent());
  }

  /**
   * Returns the builder of the desired state, initialized with the last valid manifests that the
   * authority saved.
   */
  EffectiveIntentBuilder effectiveIntent() {
    return new EffectiveIntentBuilder(directories.lastGood(), caching(HostnameResolver.system()));
  }

  /** Assembles objects as the authority would, including its check of the nodes' roles. */
  IntentLoadResult preview(
      EffectiveIntentBuilder effective, String source, IntentSourceReadResult declared) {
    return effective.preview(
        source,
        declared instanceof IntentSourceReadResult.Snapshot whole
            ? registered().approvals().check(whole, effective.lastGood())
            : declared);
  }

  /**
   * Returns a resolver that resolves each host name only once, so that a changed DNS answer does
   * not appear as part of a manifest change.
   */
  private static HostnameResolver caching(HostnameResolver resolver) {
    var known = new ConcurrentHashMap<String, List<IpAddress>>();
    return host -> {
      var cached = known.get(host);
      if (cached == null) {
        cached = resolver.resolve(host);
        known.put(host, cached);
      }
      return cached;
    };
  }

  /** Returns the path of the node's control socket. */
  public Path socket() {
    return node.socket();
  }

  NodeKeyRegistrationStore.Snapshot registered() {
    return new NodeKeyRegistrationStore(directories.registrations()).read();
  }

  /** Returns a snapshot of the fabric, built from the records that the node stores on disk. */
  FabricSnapshot fabricSnapshot(NodeKeyRegistrationStore.Snapshot registered) throws IOException {
    var identity = NodeIdentity.load(node.enrollment());
    var stored = new ArrayList<>(identity.records());
    var records = node.dataDir().resolve("records");
    if (Files.isDirectory(records)) {
      stored.addAll(FileRecordStore.peek(records, new RecordVerifier()));
    }
    return new FabricSnapshot(
        identity.subject().cluster(),
        identity.root(),
        RecordSigningKeyFile.read(key).key(),
        stored,
        registered.byNode());
  }
}
