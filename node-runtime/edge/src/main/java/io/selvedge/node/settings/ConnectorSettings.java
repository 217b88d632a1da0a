// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.settings;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.selvedge.file.SecretFile;
import io.selvedge.plan.ConnectorEndpoint.Transport;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The settings for the way from a node to its connectors.
 *
 * @param transports the transports that the node may use
 * @param proxy the unresolved address of the HTTP proxy, or null
 * @param credentials the optional file with {@code USER:PASSWORD} for the proxy
 */
public record ConnectorSettings(
    Set<Transport> transports, @Nullable InetSocketAddress proxy, Path credentials) {
  /** Reads the value of the header {@code Proxy-Authorization}, or null without credentials. */
  public @Nullable String authorization() throws IOException {
    return Files.exists(credentials)
        ? "Basic "
            + Base64.getEncoder()
                .encodeToString(SecretFile.text(credentials).getBytes(StandardCharsets.UTF_8))
        : null;
  }

  /** Returns the default settings with a proxy, which may be empty. */
  public static ConnectorSettings withProxy(String url) {
    return of(
        ConfigFactory.parseMap(Map.of("connector.proxy", url))
            .withFallback(ConfigFactory.defaultReference().getConfig(NodeSettings.PREFIX)));
  }

  static ConnectorSettings of(Config config) {
    var url = config.getString("connector.proxy");
    // The message omits the value, which could contain a password.
    if (!url.matches("|http://([-.a-zA-Z0-9]+|\\[[0-9a-fA-F:]+]):[0-9]{1,5}/?")) {
      throw new IllegalArgumentException(
          "selvedge.node.connector.proxy must have the form http://HOST:PORT; store the user and"
              + " password in the file selvedge.node.connector.proxy-credentials");
    }
    var uri = URI.create(url);
    var proxy =
        url.isEmpty() ? null : InetSocketAddress.createUnresolved(uri.getHost(), uri.getPort());
    var transport = config.getString("connector.transport");
    Set<Transport> transports =
        switch (transport) {
          case "auto" ->
              EnumSet.range(Transport.UDP, proxy == null ? Transport.TLS : Transport.PROXY);
          case "udp" -> Set.of(Transport.UDP, Transport.FORWARDED_UDP);
          case "tcp" -> Set.of(Transport.TCP);
          case "tls" -> Set.of(Transport.TLS);
          case "proxy" -> proxy == null ? Set.of() : Set.of(Transport.PROXY);
          default -> Set.of();
        };
    if (transports.isEmpty()) {
      throw new IllegalArgumentException(
          "selvedge.node.connector.transport is '%s', but must be auto, udp, tcp, tls or, with connector.proxy, proxy"
              .formatted(transport));
    }
    return new ConnectorSettings(
        transports, proxy, Path.of(config.getString("connector.proxy-credentials")));
  }
}
