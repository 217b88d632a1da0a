// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.resource;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.authority.CheapSigner;
import io.selvedge.actors.authority.FabricFixture;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.publication.PublicationBuilder;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.Scope;
import io.selvedge.model.ServiceRecordSplitter;
import io.selvedge.model.ServiceSpec;
import io.selvedge.replication.record.Signer;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Tests the migration of services that an earlier version published in a per-service scope, which
 * edge nodes do not replicate.
 */
class LegacyServiceScopeTest {
    private static final String TILL = "shop/till";
    private static final IntentVersion INTENT_VERSION = new IntentVersion(1, 1);
    private static final ServiceSpec SPEC =
            ServiceSpec.tombstone("shop", "till")
                    .withFrontend(List.of(IpAddress.parse("10.96.0.5")), new TreeSet<>());

    private final Signer signer = new CheapSigner(FabricFixture.keys(99, 0).recordKey());
    private final ServiceEntity entity = new ServiceEntity("beijing", TILL, signer);

    @Test
    void movesServiceToShardOnceAndPublishesRemovalThere() {
        var state = entity.evolve(entity.empty(), new ResourceEvent.Declared(INTENT_VERSION, SPEC));
        var legacy =
                new PublicationBuilder(
                        state.published(), signer, "beijing", entity.exclusiveScope(TILL));
        legacy.publish(ServiceRecordSplitter.subject("beijing", TILL), SPEC);
        for (var record : legacy.records()) {
            state = entity.evolve(state, new ResourceEvent.Published(record));
        }
        assertThat(payloadsInShard(state)).isEmpty();

        state = after(state, new ResourceCommand.Declare(INTENT_VERSION, SPEC));
        assertThat(payloadsInShard(state)).containsExactly(SPEC);
        assertThat(entity.decide(state, new ResourceCommand.Declare(INTENT_VERSION, SPEC)).events())
                .isEmpty();

        state =
                after(
                        state,
                        new ResourceCommand.Remove(EntityKind.SERVICE, new IntentVersion(1, 2)));
        assertThat(payloadsInShard(state)).containsExactly(ServiceSpec.tombstone("shop", "till"));
    }

    private ResourceState after(ResourceState state, ResourceCommand command) {
        var next = state;
        for (var event : entity.decide(state, command).events()) {
            next = entity.evolve(next, event);
        }
        return next;
    }

    private List<Payload> payloadsInShard(ResourceState state) {
        return entity.currentRecords(state).stream()
                .filter(record -> record.scope().equals(Scope.OfService.of(TILL)))
                .map(record -> record.decode().orElseThrow().payload())
                .toList();
    }
}
