// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.setup;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.authority.HostCidrsInUse;
import io.selvedge.authority.files.AuthorityDirectories;
import io.selvedge.disk.AtomicFile;
import io.selvedge.disk.SecretDirectory;
import io.selvedge.enrollment.AuthorityDirectory;
import io.selvedge.enrollment.NodeEnrollmentAdmin;
import io.selvedge.enrollment.OfflineNodeGrantIssuer;
import io.selvedge.file.SecretFile;
import io.selvedge.intent.IntentAssembler;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.KubeObjects;
import io.selvedge.intent.manifest.NodeManifestParser;
import io.selvedge.join.JoinRejectedException;
import io.selvedge.join.JoinServerInfo;
import io.selvedge.join.ServiceAccountJoinProcedure;
import io.selvedge.kube.client.KubeApiClient;
import io.selvedge.kube.model.JoinConfig;
import io.selvedge.model.PrivilegeLevel;
import io.selvedge.node.install.HostInstaller;
import io.selvedge.node.settings.NodeIdentity;
import java.io.IOException;
import java.net.ConnectException;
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
 * Sets up this host as one of the {@linkplain KubeObjects#authorityNodes authority nodes}. The
 * first one initializes the fabric, and the others join it.
 *
 * <p>The authority's keys are delivered in a Secret, which is deleted once they are on the local
 * disk, so that Kubernetes retains no key of the fabric. An interrupted setup can be resumed by
 * running it again.
 *
 * @param config the node's configuration file, which is written last; the enrollment directory is
 *     created next to it
 * @param state the parent directory for the authority's directory and the node's data
 * @param token the file with the service account token for joining
 */
public record FirstConnectorSetup(
    KubeApiClient cluster, String node, Path config, Path state, Path token) {
  private static final String SECRETS = "/api/v1/namespaces/selvedge/secrets";
  private static final String CONFIG_MAP =
      "/api/v1/namespaces/selvedge/configmaps?fieldSelector=metadata.name%3D";

  /** The files of an authority directory that the Secret must contain. */
  public static final List<String> FILES =
      List.of(
          AuthorityDirectories.KEY_FILE,
          AuthorityDirectories.CA_KEY,
          AuthorityDirectories.CA_CERTIFICATE,
          AuthorityDirectories.TRUST_FILE,
          "root.pub");

  /**
   * Performs as much of the setup as currently possible. Returns a description of what the setup is
   * waiting for, or null when it is complete.
   */
  public @Nullable String advance() throws IOException {
    if (Files.exists(config) && Files.exists(key())) {
      return null;
    }
    var fabrics = cluster.list(IntentObjectKind.FABRIC, "");
    if (fabrics.isEmpty()) {
      return "the Fabric resource, which the Helm chart creates";
    }
    var connectors = new ArrayList<String>();
    fabrics
        .getFirst()
        .at("/spec/connectors")
        .forEach(each -> connectors.add(each.path("node").asText()));
    var listed = KubeObjects.authorityNodes(fabrics.getFirst());
    boolean hasRun = fabrics.getFirst().path("status").has("conditions");
    if (!listed.getFirst().equals(node) || (hasRun && listed.size() > 1)) {
      return join();
    }
    if (Files.exists(config) && Files.exists(state.resolve("authority"))) {
      return null; // The node agent reports the missing key, and maintains the tunnels.
    }
    boolean separate = !connectors.contains(node);
    var missingLabel = separate ? missingLabel(connectors) : null;
    if (missingLabel != null) {
      return missingLabel;
    }
    if (hasRun) {
      // The Fabric has conditions, so it has run before. Do not initialize it again: a new
      // authority would know no edges, and no edge would trust its keys.
      return ("%s and %s to be restored from a backup: this fabric has run before,"
              + " but this host has none of its state; run 'selvedge restore FILE'")
          .formatted(config.getParent(), state);
    }
    var directory = state.resolve("authority");
    if (Files.notExists(directory)
        && !installAuthority(directory, KubeObjects.name(fabrics.getFirst()))) {
      return "the authority Secret: run 'kubectl -n selvedge create secret generic"
          + " authority --from-file=DIRECTORY'";
    }
    var enrollment = config.resolveSibling("enrollment");
    if (Files.notExists(enrollment)) {
      approveLabeled(directory, IntentAssembler.RELAY_LABEL, PrivilegeLevel.RELAY);
      approveLabeled(
          directory,
          NodeManifestParser.CLOUD_AGENT + ",!" + NodeManifestParser.EDGE,
          PrivilegeLevel.CLOUD_AGENT);
      var nodes = new ArrayList<>(separate ? connectors : List.of());
      nodes.add(node);
      enroll(new AuthorityDirectory(directory), fabrics, nodes, enrollment);
    }
    // Nodes that an earlier authority revoked must not join this authority automatically.
    for (var revoked : cluster.list(CONFIG_MAP + JoinConfig.REVOKED_CONFIG_MAP)) {
      new AuthorityDirectory(directory).deny(revoked.at("/data/nodes").asText().lines().toList());
    }
    cluster.delete(SECRETS + "/authority");
    writeConfig();
    return null;
  }

  /**
   * Joins the running authority, which sends its key. The node agent downloads the rest of the
   * authority's directory. A host that is already enrolled keeps its own keys.
   */
  private @Nullable String join() throws IOException {
    var enrollment = config.resolveSibling("enrollment");
    var problem = "it has not started yet";
    for (var map : cluster.list(CONFIG_MAP + JoinConfig.JOIN_ENDPOINT)) {
      // The second endpoint is for a connector, which cannot forward its own request.
      for (var name : List.of(JoinConfig.JOIN_ENDPOINT, JoinConfig.PRIVATE_ENDPOINT)) {
        if (map.path("data").has(name)) {
          try {
            var endpoint = JoinServerInfo.parse(map.path("data").path(name).asText());
            new ServiceAccountJoinProcedure(endpoint, token, enrollment).rejoin();
            var received = enrollment.resolve(NodeIdentity.AUTHORITY_KEY);
            writeConfig();
            SecretFile.createDirectories(state.resolve("authority"));
            AtomicFile.writeSecret(key(), SecretFile.text(received) + "\n");
            AtomicFile.delete(received);
            return null;
          } catch (JoinRejectedException rejected) {
            throw rejected; // Frequent attempts would lock out all clients of the connector.
          } catch (ConnectException unreachable) {
            problem =
                unreachable.getMessage()
                    + ". If all authority nodes are lost, run 'selvedge restore FILE'";
          } catch (IOException temporary) {
            return "the active authority to admit this node: " + temporary.getMessage();
          }
        }
      }
    }
    return "the active authority to admit this node: " + problem;
  }

  private Path key() {
    return state.resolve("authority").resolve(AuthorityDirectories.KEY_FILE);
  }

  private void writeConfig() throws IOException {
    AtomicFile.write(
        config,
        """
        selvedge.node {
          name = "%1$s", data-dir = "%2$s", enrollment = "%3$s"
          intent { kubernetes = in-cluster, state = "%4$s", registrations = "%4$s/registrations" }
          authority { journal = "h2:%4$s/journal", tokens.accepted = on }
        }
        """
            .formatted(
                node,
                state.resolve("node"),
                config.resolveSibling("enrollment"),
                state.resolve("authority")));
  }

  /**
   * Returns a description of a label that is needed to separate the authority from the connectors,
   * or null if all labels are right. A connector with another label value would be granted the role
   * of an authority node.
   */
  private @Nullable String missingLabel(List<String> connectors) throws IOException {
    var own = labels(node);
    if (!own.has(NodeManifestParser.AUTHORITY)
        || own.has(IntentAssembler.CONNECTOR_LABEL)
        || own.has(NodeManifestParser.EDGE)) {
      return "the labels of the authority's Node: run 'kubectl label node %s %s= %s- %s-'"
          .formatted(
              node,
              NodeManifestParser.AUTHORITY,
              IntentAssembler.CONNECTOR_LABEL,
              NodeManifestParser.EDGE);
    }
    for (var connector : connectors) {
      if (!labels(connector)
          .path(IntentAssembler.CONNECTOR_LABEL)
          .asText()
          .equals(NodeManifestParser.AS_AGENT)) {
        return "the label of a connector: run 'kubectl label --overwrite node %s %s=%s'"
            .formatted(connector, IntentAssembler.CONNECTOR_LABEL, NodeManifestParser.AS_AGENT);
      }
    }
    return null;
  }

  /** Approves a role for the Nodes that the administrator has labeled before the installation. */
  private void approveLabeled(Path authority, String selector, PrivilegeLevel level)
      throws IOException {
    for (var labeled : cluster.list(IntentObjectKind.NODE, "?labelSelector=" + selector)) {
      new AuthorityDirectory(authority)
          .registrationStore()
          .approve(KubeObjects.name(labeled), level);
    }
  }

  private JsonNode labels(String name) throws IOException {
    var found = findNode(name);
    return found.isEmpty() ? MissingNode.getInstance() : found.getFirst().at("/metadata/labels");
  }

  private List<ObjectNode> findNode(String name) throws IOException {
    return cluster.list(IntentObjectKind.NODE, "?fieldSelector=metadata.name%3D" + name);
  }

  /**
   * Copies the authority's files from the Secret into the directory, and returns false if the
   * Secret does not exist. An invalid Secret is not installed, so that it can be replaced.
   */
  private boolean installAuthority(Path directory, String fabric) throws IOException {
    var secrets = cluster.list(SECRETS + "?fieldSelector=metadata.name%3Dauthority");
    if (secrets.isEmpty()) {
      return false;
    }
    var data = secrets.getFirst().path("data");
    if (data.has("root.key") || !FILES.stream().allMatch(data::has)) {
      throw invalidSecret(
          "must contain the directory created by 'selvedge enroll authority', with the files "
              + String.join(", ", FILES));
    }
    var staged = SecretDirectory.begin(directory);
    for (var file : FILES) {
      AtomicFile.writeSecret(staged.stagingDir().resolve(file), data.path(file).binaryValue());
    }
    var secretFabric = new AuthorityDirectory(staged.stagingDir()).fabric();
    if (!secretFabric.equals(fabric)) {
      throw invalidSecret(
          "belongs to the fabric %s, but cluster.name is %s".formatted(secretFabric, fabric));
    }
    new AuthorityDirectory(staged.stagingDir()).assignId();
    staged.finish();
    return true;
  }

  private static IOException invalidSecret(String problem) {
    return new IOException(
        "the Secret 'authority' " + problem + ": delete the Secret and create it again");
  }

  /**
   * Enrolls this node, using only the objects that affect its own addresses. The authority reads
   * the remaining objects once it is running.
   */
  private void enroll(
      AuthorityDirectory authority, List<ObjectNode> fabrics, List<String> nodes, Path enrollment)
      throws IOException {
    var objects = new ArrayList<>(fabrics);
    for (var name : nodes) {
      objects.addAll(findNode(name));
    }
    for (var kind : IntentObjectKind.topologyKinds()) {
      if (!Set.of(IntentObjectKind.FABRIC, IntentObjectKind.NODE, IntentObjectKind.COMMUNITY)
          .contains(kind)) {
        objects.addAll(cluster.list(kind, ""));
      }
    }
    var manifests = Files.createTempDirectory("cluster");
    try {
      for (var object : objects) {
        var kind = KubeObjects.kind(object).toLowerCase(Locale.ROOT);
        var file = manifests.resolve(kind + "-" + KubeObjects.name(object) + ".json");
        Files.writeString(file, object.toPrettyString());
      }
      var journal = JournalSettings.parse("h2", "", authority.path());
      new NodeEnrollmentAdmin(
              authority,
              manifests,
              new OfflineNodeGrantIssuer(journal, HostCidrsInUse.read(), /* hasPolicies= */ false))
          .enroll(new TreeMap<>(Map.of(node, enrollment)));
    } finally {
      HostInstaller.delete(manifests);
    }
  }
}
