// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.files;

import static io.selvedge.node.settings.NodeSettings.required;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import io.selvedge.actors.audit.AuditRetention;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.authority.files.AuthorityDirectories.KubernetesSource;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import io.selvedge.node.settings.NodeSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumSet;
import org.jspecify.annotations.Nullable;

/**
 * The authority's settings, which only cloud nodes read. They are documented in {@code
 * reference.conf}.
 *
 * @param journal the location of the authority's journal
 * @param retention the time after which events are deleted from the journal
 * @param key the file with the authority's record signing key
 * @param directories the authority's directories, or null if this node does not read manifests
 */
public record AuthoritySettings(
    JournalSettings journal,
    AuditRetention retention,
    Path key,
    @Nullable AuthorityDirectories directories) {
  private static final String IN_CLUSTER = "in-cluster";

  /**
   * Extracts the authority's settings from the settings of a node.
   *
   * @throws IllegalArgumentException if a setting is missing or invalid; the message names the
   *     setting
   */
  public static AuthoritySettings of(NodeSettings node) {
    var config = node.all();
    try {
      var directories = config.hasPath("intent") ? directories(config) : null;
      var journal =
          directories != null && AuthorityFiles.isShared(directories.state())
              ? DatabaseSecret.in(directories.state()).journal()
              : JournalSettings.parse(
                  required(config, "authority.journal"),
                  config.getString("authority.password-file"),
                  node.dataDir());
      var retention = new AuditRetention(config.getDuration("authority.audit-retention"));
      return new AuthoritySettings(journal, retention, key(node, directories), directories);
    } catch (ConfigException | IOException invalid) {
      throw new IllegalArgumentException("selvedge.node: " + invalid.getMessage(), invalid);
    }
  }

  private static AuthorityDirectories directories(Config config) {
    var registrations = Path.of(required(config, "intent.registrations"));
    var state = Path.of(required(config, "intent.state"));
    var cluster = config.hasPath("intent.kubernetes") ? cluster(config) : null;
    if (cluster != null && config.hasPath("intent.folder")) {
      throw new IllegalArgumentException(
          "selvedge.node.intent sets both 'folder' and 'kubernetes'; remove one of them");
    }
    return new AuthorityDirectories(
        cluster == null ? Path.of(required(config, "intent.folder")) : state,
        registrations,
        state,
        cluster);
  }

  private static KubernetesSource cluster(Config config) {
    var access = required(config, "intent.kubernetes");
    var kinds =
        config.getBoolean("authority.services")
            ? EnumSet.allOf(IntentObjectKind.class)
            : EnumSet.copyOf(IntentObjectKind.withoutServices());
    if (!config.getBoolean("authority.mcs")) {
      kinds.remove(IntentObjectKind.SERVICE_EXPORT);
    }
    return new KubernetesSource(
        new KubeApiConnectionConfig(access.equals(IN_CLUSTER) ? null : Path.of(access)),
        kinds,
        config.getDouble("authority.removal-limit"));
  }

  private static Path key(NodeSettings node, @Nullable AuthorityDirectories directories) {
    var key = node.all().getString("authority.key");
    if (!key.isBlank()) {
      return Path.of(key);
    }
    return directories == null
        ? node.enrollment().resolve(AuthorityDirectories.KEY_FILE)
        : directories.key();
  }
}
