// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.files;

import io.selvedge.disk.AtomicFile;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The directories that an authority uses.
 *
 * @param intent the directory of manifests, which the authority only reads
 * @param registrations the directory of registered node keys, which the authority only reads
 * @param state the authority's own directory, with its journal, its keys and the last valid
 *     manifests
 * @param cluster the Kubernetes cluster that supplies the desired state instead of manifest files,
 *     or null
 */
public record AuthorityDirectories(
    Path intent, Path registrations, Path state, @Nullable KubernetesSource cluster) {
  /**
   * A Kubernetes cluster that supplies the desired state.
   *
   * @param kinds the kinds of object to watch
   * @param removalLimit the fraction of Nodes, from 0 to 1, that may be deleted at once without
   *     confirmation by an operator
   */
  public record KubernetesSource(
      KubeApiConnectionConfig access, Set<IntentObjectKind> kinds, double removalLimit) {}

  public AuthorityDirectories(Path intent, Path registrations, Path state) {
    this(intent, registrations, state, null);
  }

  public static final String KEY_FILE = "authority.key";

  /** The file with the previous key, which exists only while the key is being replaced. */
  public static final String PREVIOUS_KEY = ".previous.key";

  /** The file with the time of the last successful backup. */
  private static final String LAST_BACKUP = "last-backup";

  /** The file name of the private key of the CA that signs node certificates. */
  public static final String CA_KEY = "ca.key";

  public static final String CA_CERTIFICATE = "ca.crt";

  /**
   * The file name of the root-signed trust bundle that authorizes the authority's key. Nodes
   * receive the bundle when they enroll.
   */
  public static final String TRUST_FILE = "trust";

  /**
   * Returns the file with the last valid manifests, which stay in effect while newer ones are
   * rejected.
   */
  public Path lastGood() {
    return state.resolve("last-good-manifests");
  }

  /**
   * Returns the file that exists from a restore on Kubernetes until the authority resumes its work.
   * Its lines are the name of the node in the backup, and the name of the restored node.
   */
  public Path restored() {
    return state.resolve("restored");
  }

  /** Returns the file that lists the nodes that have not yet confirmed a change. */
  public Path pendingNodes() {
    return state.resolve("awaited");
  }

  /**
   * Returns the file that stores the API server's resource version as of the last time that all
   * Kubernetes objects were accepted. The version is used to detect a cluster that was restored
   * from a backup.
   */
  public Path clusterVersion() {
    return state.resolve("kubernetes-version");
  }

  /** Returns the store of the clusters that this cluster has joined or admitted. */
  public ClusterSetStore clusterSet() {
    return ClusterSetStore.in(state);
  }

  /** Returns the time of the last successful backup, or the epoch if none is known. */
  public Instant lastBackup() {
    try {
      return Instant.parse(Files.readString(state.resolve(LAST_BACKUP)));
    } catch (IOException | DateTimeException _) {
      return Instant.EPOCH;
    }
  }

  public void recordBackup() throws IOException {
    AtomicFile.write(state.resolve(LAST_BACKUP), Instant.now().toString());
  }

  public Path key() {
    return state.resolve(KEY_FILE);
  }
}
