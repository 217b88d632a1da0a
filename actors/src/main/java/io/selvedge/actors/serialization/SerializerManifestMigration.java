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
 * Maps the old class names of events and states in existing journals to their current classes. A
 * serializer manifest is the class name at the time the row was written. If you rename or move an
 * event or state interface, add an entry here, and never remove an entry.
 */
public final class SerializerManifestMigration extends JacksonMigration {
    private static final Map<String, Class<?>> RENAMED_TYPES =
            Map.of(
                    "io.selvedge.actors.cluster.ClusterEvent", FabricEvent.class,
                    "io.selvedge.actors.cluster.ClusterState", FabricState.class,
                    "io.selvedge.actors.community.CommunityEvent", ResourceEvent.class,
                    "io.selvedge.actors.community.CommunityState", ResourceState.class,
                    "io.selvedge.actors.service.ServiceEvent", ResourceEvent.class,
                    "io.selvedge.actors.service.ServiceState", ResourceState.class,
                    "io.selvedge.actors.named.NamedEvent", ResourceEvent.class,
                    "io.selvedge.actors.named.NamedState", ResourceState.class);

    /** Returns the Akka configuration that registers this migration for each old class name. */
    static Config settings() {
        var names = new HashMap<String, String>();
        RENAMED_TYPES.forEach((oldName, family) -> {
            for (var subtype : family.getPermittedSubclasses()) {
                names.put(
                        oldName + "$" + subtype.getSimpleName(),
                        SerializerManifestMigration.class.getName());
            }
        });
        return ConfigFactory.empty()
                .withValue(
                        "akka.serialization.jackson.migrations",
                        ConfigValueFactory.fromMap(names, "old serializer manifests"));
    }

    /**
     * Returns a version that is higher than the implicit version 1 of an unversioned manifest, so
     * that Akka applies this migration.
     */
    @Override
    public int currentVersion() {
        return 2;
    }

    @Override
    public String transformClassName(int fromVersion, String oldName) {
        int nested = oldName.indexOf('$');
        var family = RENAMED_TYPES.get(oldName.substring(0, nested));
        if (family == null) {
            throw new IllegalArgumentException(
                    "no migration is defined for serializer manifest " + oldName);
        }
        return family.getName() + oldName.substring(nested);
    }

    @Override
    public JsonNode transform(int fromVersion, JsonNode json) {
        return json;
    }
}
