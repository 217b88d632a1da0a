// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.selvedge.model.NodeRole;
import java.util.Map;
import java.util.stream.Stream;

/** Builds the Akka configuration for a node's actor system {@code selvedge}. */
public final class AkkaClusterConfig {
  private AkkaClusterConfig() {}

  /**
   * Merges the configuration. In order of precedence: the component's settings, the node's
   * settings, Selvedge's defaults in {@code reference.conf}, and Akka's defaults.
   */
  public static Config render(AkkaClusterSettings settings, AkkaClusterComponent component) {
    var akkaDefaults = ConfigFactory.defaultReference();
    boolean hostsAuthority = settings.isCloud() && !component.equals(AkkaClusterComponent.NONE);
    var reference = hostsAuthority ? akkaDefaults : EdgeAkkaSerializerConfig.of(akkaDefaults);
    var defaults = reference.getConfig("selvedge.cluster");
    return component
        .settings()
        .withFallback(nodeConfig(settings, component))
        .withFallback(settings.isCloud() ? ConfigFactory.empty() : defaults.getConfig("edge"))
        .withFallback(defaults.withOnlyPath("akka"))
        .withFallback(reference);
  }

  private static Config nodeConfig(AkkaClusterSettings settings, AkkaClusterComponent component) {
    var stores = settings.stores();
    var artery = "akka.remote.artery.";
    var tls = artery + "ssl.config-ssl-engine.";
    return ConfigFactory.parseMap(
        Map.of(
            artery + "canonical.hostname",
            AkkaAddressConverter.of(settings.fabricAddress()),
            artery + "canonical.port",
            settings.port(),
            tls + "key-store",
            stores.keyStore().toString(),
            tls + "key-store-password",
            stores.password(),
            tls + "trust-store",
            stores.trustStore().toString(),
            "akka.cluster.roles",
            Stream.concat(
                    Stream.of((settings.isCloud() ? NodeRole.CLOUD : NodeRole.EDGE).toString()),
                    component.roles().stream())
                .toList()),
        "Akka cluster settings of " + settings.fabricAddress());
  }
}
