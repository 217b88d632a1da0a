// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.selvedge.model.Role;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Builds the Akka configuration for a node's actor system {@code selvedge}.
 */
public final class ClusterConfig {
    private ClusterConfig() {}

    /**
     * Merges the configuration. In order of precedence: the component's settings, the node's settings, Selvedge's defaults in {@code reference.conf}, and Akka's defaults.
     */
    public static Config render(ClusterSettings settings, ClusterComponent tenant) {
        var akkas = ConfigFactory.defaultReference();
        boolean hostsAuthority = settings.isCloud() && !tenant.equals(ClusterComponent.NONE);
        var reference = hostsAuthority ? akkas : EdgeSerializerConfig.of(akkas);
        var ours = reference.getConfig("selvedge.cluster");
        return tenant.settings()
                .withFallback(own(settings, tenant))
                .withFallback(settings.isCloud() ? ConfigFactory.empty() : ours.getConfig("edge"))
                .withFallback(ours.withOnlyPath("akka"))
                .withFallback(reference);
    }

    private static Config own(ClusterSettings settings, ClusterComponent tenant) {
        var stores = settings.stores();
        var artery = "akka.remote.artery.";
        var tls = artery + "ssl.config-ssl-engine.";
        return ConfigFactory.parseMap(
                Map.of(
                        artery + "canonical.hostname",
                        AkkaHost.of(settings.fabricAddress()),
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
                                        settings.roles().stream().map(Role::toString),
                                        tenant.roles().stream())
                                .toList(),
                        "akka.cluster.multi-data-center.self-data-center",
                        settings.dataCenter()),
                "Akka cluster settings of " + settings.fabricAddress());
    }
}
