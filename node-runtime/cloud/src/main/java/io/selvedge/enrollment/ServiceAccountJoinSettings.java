// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.authority.files.AuthorityDirectories;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import io.selvedge.model.IpAddress;
import io.selvedge.node.settings.NodeSettings;
import org.jspecify.annotations.Nullable;

/**
 * The settings for admitting edges with Kubernetes service account tokens. They are documented in
 * {@code reference.conf}.
 *
 * @param serviceAccount the service account whose tokens are accepted, as {@code namespace:name}
 * @param privateAddress the address at which connectors join; null unless the operator runs them
 */
public record ServiceAccountJoinSettings(
    AuthorityDirectory authority,
    KubeApiConnectionConfig access,
    int port,
    String serviceAccount,
    @Nullable IpAddress privateAddress) {
  /**
   * Reads the settings. Returns null if token enrollment is disabled.
   *
   * @throws IllegalArgumentException if a setting is invalid; the message names the setting
   */
  public static @Nullable ServiceAccountJoinSettings of(
      NodeSettings node, @Nullable AuthorityDirectories directories) {
    var config = node.all();
    if (!config.getBoolean("authority.tokens.accepted")) {
      return null;
    }
    if (directories == null || directories.cluster() == null) {
      throw new IllegalArgumentException(
          "selvedge.node.authority.tokens.accepted requires intent.kubernetes; set"
              + " intent.kubernetes, or disable tokens on this node");
    }
    var account = config.getString("authority.tokens.service-account");
    if (!account.matches("[^:]+:[^:]+")) {
      throw new IllegalArgumentException(
          ("invalid selvedge.node.authority.tokens.service-account '%s':"
                  + " use the format \"namespace:name\"")
              .formatted(account));
    }
    var privateAddress = NodeSettings.ipAddress(config, "authority.tokens.private-address");
    return new ServiceAccountJoinSettings(
        AuthorityDirectory.of(directories),
        directories.cluster().access(),
        node.joinPort(),
        account,
        privateAddress == null ? null : IpAddress.of(privateAddress));
  }

  /**
   * Returns the audience that join tokens must have. A dedicated audience makes the tokens useless
   * for the API server and for other fabrics.
   */
  public static String audience(String fabric) {
    return "selvedge.io/" + fabric;
  }
}
