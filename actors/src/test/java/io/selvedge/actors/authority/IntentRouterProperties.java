// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.command.FabricCommand;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.fabric.FabricMemberIndex;
import io.selvedge.model.Bytes;
import io.selvedge.model.Intent;
import io.selvedge.model.Intent.ServiceIntent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.Subject;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Checks that routing only the changed services yields the commands of routing all services. */
class IntentRouterProperties {
    private static final Intent EMPTY =
            new Intent(
                    new Intent.FabricIntent("a", new TreeSet<>(), new TreeSet<>(), new TreeMap<>()),
                    new TreeMap<>(),
                    new TreeMap<>());

    @Property(tries = 10)
    void cachesDoNotAffectTheCommands(@ForAll long seed) {
        var random = new Random(seed);
        var cache = new IntentRouterCache();
        var acked = new AckedCommandCache();
        var ackedInFull = new AckedCommandCache();
        var services = PersistentSortedMap.<String, ServiceIntent>empty();
        var directory = FabricMemberIndex.EMPTY;
        for (int step = 0; step < 40; step++) {
            var name = "s" + random.nextInt(4);
            services =
                    services.with(
                            "shop/" + name, random.nextInt(4) == 0 ? null : service(name, random));
            var intent = EMPTY.withServices(services);
            var router = new IntentRouter(intent, new TreeMap<>(), new TreeSet<>(), cache);
            var full = new IntentRouter(intent, new TreeMap<>());
            var command = intend(router, directory);
            assertThat(command).isEqualTo(intend(full, directory));
            var before = directory;
            var named = directory.named();
            for (var entity : command.named()) {
                named = named.plus(entity.toString(), entity);
            }
            directory =
                    new FabricMemberIndex(
                            "a",
                            IntentVersion.NONE,
                            command.digest(),
                            named.size(),
                            directory.members(),
                            named);
            if (random.nextBoolean()) {
                cache.onDirectoryExtended(before, directory);
                acked.onDirectoryExtended(before, directory, command.named());
            }
            if (random.nextInt(20) == 0) {
                acked.clear();
                ackedInFull.clear();
            }
            // No pass has these nodes, so all services are examined.
            var unknown = Map.of("unknown", new Subject("a", "unknown"));
            ackedInFull.onRouted(
                    new AckedCommandCache.RoutedServices(services, unknown, named, Set.of()));

            var routed = router.route(directory, acked);

            assertThat(routed).isEqualTo(full.route(directory, ackedInFull));
            for (var envelope : routed.outgoing()) {
                if (random.nextInt(5) > 0) {
                    acked.acknowledge(envelope);
                    ackedInFull.acknowledge(envelope);
                }
            }
            if (random.nextInt(20) == 0) {
                directory = FabricMemberIndex.EMPTY; // as after the loss of the journal
            }
        }
    }

    private static FabricCommand.Intend intend(IntentRouter router, FabricMemberIndex directory) {
        var commands = router.fabricCommands(directory, new TreeSet<>(), Bytes.of(new byte[32]));
        return (FabricCommand.Intend) commands.outgoing().getFirst().command();
    }

    /** Returns a service that is sometimes large enough to be split. */
    private static ServiceIntent service(String name, Random random) {
        var pods = new TreeSet<ServiceSpec.Pod>();
        for (int i = random.nextInt(3) + (random.nextBoolean() ? 40 : 0); i > 0; i--) {
            pods.add(new ServiceSpec.Pod(null, "pod" + i, IpAddress.parse("10.0.0." + i), null));
        }
        return new ServiceIntent(
                ServiceSpec.tombstone("shop", name), new TreeMap<>(Map.of("", pods)));
    }
}
