// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.serialization;

import akka.serialization.jackson.JacksonMigration;
import com.fasterxml.jackson.databind.JsonNode;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueFactory;
import io.selvedge.actors.fabric.FabricEvent;
import io.selvedge.actors.fabric.FabricState;
import io.selvedge.actors.resource.ResourceEvent;
import io.selvedge.actors.resource.ResourceState;
import java.util.HashMap;
import java.util.Map;

/**
 * What the events and states are called now that journals hold under a former name: a manifest is
 * the name of a class, as it was when the row was written. Whoever renames one of these families
 * adds a line, which stays for ever.
 */
public final class ManifestMigration extends JacksonMigration {
    private static final Map<String, Class<?>> FAMILIES =
            Map.of(
                    "io.selvedge.actors.cluster.ClusterEvent", FabricEvent.class,
                    "io.selvedge.actors.cluster.ClusterState", FabricState.class,
                    "io.selvedge.actors.community.CommunityEvent", ResourceEvent.class,
                    "io.selvedge.actors.community.CommunityState", ResourceState.class,
                    "io.selvedge.actors.service.ServiceEvent", ResourceEvent.class,
                    "io.selvedge.actors.service.ServiceState", ResourceState.class,
                    "io.selvedge.actors.named.NamedEvent", ResourceEvent.class,
                    "io.selvedge.actors.named.NamedState", ResourceState.class);

    /** What has Akka ask here for each former name. */
    static Config settings() {
        var names = new HashMap<String, String>();
        FAMILIES.forEach((former, family) -> {
            for (var one : family.getPermittedSubclasses()) {
                names.put(former + "$" + one.getSimpleName(), ManifestMigration.class.getName());
            }
        });
        return ConfigFactory.empty()
                .withValue(
                        "akka.serialization.jackson.migrations",
                        ConfigValueFactory.fromMap(names, "former names"));
    }

    /** Above that of a manifest that names none. */
    @Override
    public int currentVersion() {
        return 2;
    }

    @Override
    public String transformClassName(int fromVersion, String former) {
        int nested = former.indexOf('$');
        var family = FAMILIES.get(former.substring(0, nested));
        if (family == null) {
            throw new IllegalArgumentException(former + " is nothing's former name");
        }
        return family.getName() + former.substring(nested);
    }

    @Override
    public JsonNode transform(int fromVersion, JsonNode json) {
        return json;
    }
}
