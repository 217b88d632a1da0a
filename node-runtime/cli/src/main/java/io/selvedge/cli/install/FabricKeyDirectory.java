// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.install;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.enrollment.AuthorityDirectory;
import io.selvedge.enrollment.RootKeyDirectory;
import io.selvedge.file.SecretFile;
import io.selvedge.intent.KubeObjects;
import io.selvedge.kube.setup.FirstConnectorSetup;
import io.selvedge.model.TextFormatting;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.Base64;

/**
 * The directory on the workstation with the root key and the authority's keys of a fabric.
 *
 * <p>A ConfigMap in {@code kube-system} records that a cluster has received keys. It contains only
 * public data, and outlives the release and its namespace, as the authority's files on its host do.
 * While it exists, no new keys are created.
 */
record FabricKeyDirectory(Path directory) {
  static final String RECORD = "selvedge-authority";
  static final String RECORD_PATH = "/api/v1/namespaces/kube-system/configmaps/" + RECORD;
  static final String SECRET_PATH = InstallKubernetesClient.NAMESPACED + "secrets/authority";

  /** The file that marks keys that a cluster has received. */
  private static final String DELIVERED = "delivered";

  /** The file that marks keys that an Internet-facing host has received. */
  private static final String EXPOSED = "delivered-to-connector";

  /** Returns the default directory. Its name includes the cluster's UID, as names often repeat. */
  static FabricKeyDirectory inHome(String fabric, KubernetesClusterFacts facts) {
    var home = System.getenv().getOrDefault("HOME", System.getProperty("user.home"));
    var uid = facts.named("Namespace", "kube-system").at("/metadata/uid").asText();
    return new FabricKeyDirectory(
        Path.of(home, ".selvedge", fabric + "-" + TextFormatting.truncate(uid, 8)));
  }

  /** Returns whether a host of the cluster has the keys of an authority, as far as is visible. */
  static boolean isInCluster(KubernetesClusterFacts facts) {
    var cleanup = facts.named("DaemonSet", "uninstall");
    return facts.hasFabricRun()
        || !facts.keyRecord().isMissingNode()
        || (KubeObjects.namespace(cleanup).equals("selvedge") && !isPurging(cleanup));
  }

  /** Returns whether the chart's DaemonSet {@code uninstall} also deletes the authority. */
  static boolean isPurging(JsonNode cleanup) {
    return cleanup
        .at("/spec/template/spec/initContainers/0/env")
        .valueStream()
        .anyMatch(each ->
            each.path("name").asText().equals("SELVEDGE_PURGE")
                && !each.path("value").asText().isEmpty());
  }

  /**
   * Returns whether the Secret still contains the first keys of the cluster, so that no host has an
   * authority. The authority deletes the Secret after it has stored the keys, and a Secret of a
   * later installation is newer than the record.
   */
  static boolean areOnlyInSecret(KubernetesClusterFacts facts, JsonNode secret) {
    var created = "/metadata/creationTimestamp";
    var recorded = facts.named("ConfigMap", RECORD).at(created).asText();
    return !facts.hasFabricRun()
        && !secret.isMissingNode()
        && !facts.keyRecord().path("root").asText().isEmpty()
        && secret.at(created).asText().compareTo(recorded) <= 0;
  }

  /** Returns the record of the keys. The root public key is empty if it is unknown. */
  static ObjectNode record(String fabric, String node, String root) {
    var record = KubeObjects.create("v1", "ConfigMap", "kube-system/" + RECORD);
    record.putObject("data").put("fabric", fabric).put("node", node).put("root", root);
    return record;
  }

  boolean exist() {
    return Files.isDirectory(authority());
  }

  /** Records that a cluster has received the keys, so that they are not reused after a purge. */
  void markDelivered(boolean toConnector) throws IOException {
    var marker = directory.resolve(toConnector ? EXPOSED : DELIVERED);
    // A directory that the user has named can be on read-only storage.
    if (Files.notExists(marker) && Files.isWritable(directory)) {
      Files.createFile(
          marker,
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    }
  }

  boolean wereOnConnector() {
    return Files.exists(directory.resolve(EXPOSED));
  }

  /** Returns whether the keys belong to a fabric that the cluster no longer has. */
  boolean areFromEarlierFabric(KubernetesClusterFacts facts) {
    return !isInCluster(facts) && (wereOnConnector() || Files.exists(directory.resolve(DELIVERED)));
  }

  /** Renames the directory and returns its new path. Backups may still need these keys. */
  Path retire() throws IOException {
    for (int number = 1; ; number++) {
      var target = directory.resolveSibling(directory.getFileName() + ".purged-" + number);
      if (!Files.exists(target)) {
        return Files.move(directory, target);
      }
    }
  }

  /** Creates the missing keys. An interrupted call leaves no partial keys. */
  void create(String fabric) throws IOException {
    var root = directory.resolve("root");
    try {
      SecretFile.createDirectories(directory);
      var rootKey =
          Files.exists(root)
              ? new RootKeyDirectory(root)
              : RootKeyDirectory.create(root, new SecureRandom());
      AuthorityDirectory.create(authority(), rootKey.signer(), fabric, new SecureRandom());
    } catch (FileSystemException failed) {
      throw new CommandException(
          ExitCode.FAILED,
          "cannot create the keys in %s: pass --keys with a directory that you can write"
              .formatted(directory),
          failed);
    }
  }

  /** Rejects keys that belong to another fabric than the given name or the cluster's record. */
  void verify(String fabric, KubernetesClusterFacts facts) throws IOException {
    var own = new AuthorityDirectory(authority()).fabric();
    var recorded = facts.keyRecord().path("root").asText();
    if (!own.equals(fabric)) {
      throw CommandException.usage(
          "the keys in %s belong to the fabric %s, not to %s: pass --name %s, or another directory with --keys"
              .formatted(directory, own, fabric, own));
    }
    if (!recorded.isEmpty() && !recorded.equals(root())) {
      throw CommandException.usage(
          ("the keys in %s are not the keys of this cluster's authority: pass --keys with the"
                  + " original directory, or run 'selvedge uninstall --purge' to start over")
              .formatted(directory));
    }
  }

  /** Returns whether the operator's pods show that the running fabric has another root key. */
  boolean areUnusedIn(KubernetesClusterFacts facts) throws IOException {
    var own = root();
    return facts.all("DaemonSet").stream()
        .filter(set -> KubeObjects.namespace(set).equals("selvedge"))
        .flatMap(set -> set.at("/spec/template/spec/containers/0/env").valueStream())
        .anyMatch(each ->
            each.path("name").asText().equals("SELVEDGE_ROOT")
                && !each.path("value").asText(own).equals(own));
  }

  /** Returns the root public key, in hexadecimal. */
  String root() throws IOException {
    return Files.readString(authority().resolve("root.pub")).strip();
  }

  /** Returns the Secret that delivers the authority's keys. It never contains the root key. */
  ObjectNode secret() throws IOException {
    var secret = KubeObjects.create("v1", "Secret", "selvedge/authority");
    for (var file : FirstConnectorSetup.FILES) {
      secret
          .withObject("/data")
          .put(
              file,
              Base64.getEncoder().encodeToString(Files.readAllBytes(authority().resolve(file))));
    }
    return secret;
  }

  private Path authority() {
    return directory.resolve("authority");
  }
}
