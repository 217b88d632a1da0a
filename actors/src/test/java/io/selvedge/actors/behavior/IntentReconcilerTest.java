// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.authority.MemoryAuthority;
import io.selvedge.actors.authority.Wishes;
import io.selvedge.actors.behavior.EntityMessage.Outcome;
import io.selvedge.actors.command.RemovalReason;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.Query;
import io.selvedge.actors.entity.QueryResult;
import io.selvedge.actors.node.NodeEvent;
import io.selvedge.actors.resource.ResourceEvent;
import io.selvedge.model.Intent;
import io.selvedge.model.Intent.ServiceIntent;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.ServiceSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Checks that an entity that has acknowledged its desired state is only sent changes, unless another reconciler has sent commands in the meantime.
 */
class IntentReconcilerTest {
    private static final Wishes WISHES = Wishes.of(0, 1, 2, 3).community("red", 1, 2);

    private final MemoryAuthority authority =
            new MemoryAuthority("beijing", EntitiesContract.SIGNER, new Random(1));
    private final Overheard entities = new Overheard(new MemoryEntities(authority));
    private final IntentReconciler feed = new IntentReconciler(entities, "beijing", new Random(2));

    @Test
    void whatIsWantedAlreadyIsSaidToTheClusterAlone() throws Exception {
        feed.fulfil(FedFabrics.wish(WISHES));
        entities.told.clear();

        feed.fulfil(FedFabrics.wish(WISHES));

        assertThat(entities.told).extracting(EntityId::kind).containsOnly(EntityKind.CLUSTER);
    }

    @Test
    void aChangeIsSaidToWhomItConcerns() throws Exception {
        feed.fulfil(FedFabrics.wish(WISHES));
        entities.told.clear();

        feed.fulfil(FedFabrics.wish(WISHES.key(3, 1)));

        assertThat(entities.told)
                .filteredOn(entity -> entity.kind() != EntityKind.CLUSTER)
                .containsExactly(new EntityId(EntityKind.NODE, "beijing/uid-3"));
    }

    @Test
    void aPodThatComesIsSaidToItsServiceAndNothingElseIsDecided() throws Exception {
        feed.fulfil(withServices("till-a"));
        entities.told.clear();
        int before = authority.decided();

        feed.fulfil(withServices("till-b"));

        assertThat(entities.told)
                .filteredOn(entity -> entity.kind() != EntityKind.CLUSTER)
                .containsExactly(new EntityId(EntityKind.SERVICE, "shop/till"));
        assertThat(authority.since(before).stream().map(each -> each.event()))
                .isNotEmpty()
                .allMatch(ResourceEvent.class::isInstance);
    }

    @Test
    void aServiceThatIsAsItWasFollowsTheNodesOfItsPods() throws Exception {
        var wish = withServices("till-a");
        var few = FedFabrics.wish(Wishes.of(0)).intent();
        feed.fulfil(
                new IntentReconciler.Wish(
                        new Intent(
                                few.fabric(),
                                few.nodes(),
                                few.communities(),
                                wish.intent().services()),
                        wish.keys(),
                        wish.localRoutes()));

        feed.fulfil(wish);

        assertThat(FedFabrics.said(feed.published(), ServiceSpec.class))
                .flatExtracting(ServiceSpec::pods)
                .hasSize(2)
                .allMatch(pod -> pod.node() != null);
    }

    /**
     * A stale command can arrive when a host that was removed from the cluster delivers its queued messages.
     */
    @Test
    void whatWasHeardTooLateIsSaidAgain() throws Exception {
        feed.fulfil(withServices("till-a"));
        var late = entities.last(EntityKind.SERVICE);
        feed.fulfil(withServices("till-b"));
        entities.send(late);

        feed.repeat();
        feed.fulfil(withServices("till-b"));

        assertThat(FedFabrics.said(feed.published(), ServiceSpec.class))
                .filteredOn(service -> service.name().equals("till"))
                .flatExtracting(ServiceSpec::pods)
                .extracting(ServiceSpec.Pod::name)
                .containsExactly("till-b");
    }

    /**
     * Returns a desired state with two services, of which {@code till} has the given pod.
     */
    private static IntentReconciler.Wish withServices(String pod) {
        var wish = FedFabrics.wish(WISHES);
        var services = new TreeMap<String, ServiceIntent>();
        for (var name : List.of("desk", "till")) {
            var pods = new TreeMap<String, SortedSet<ServiceSpec.Pod>>();
            pods.put(
                    "node1",
                    new TreeSet<>(
                            List.of(
                                    new ServiceSpec.Pod(
                                            null,
                                            name.equals("till") ? pod : "desk-a",
                                            null,
                                            null))));
            services.put(
                    "shop/" + name,
                    new ServiceIntent(
                            ServiceSpec.gone("shop", name).reachedBy(List.of(), new TreeSet<>()),
                            pods));
        }
        var intent = wish.intent();
        return new IntentReconciler.Wish(
                new Intent(intent.fabric(), intent.nodes(), intent.communities(), services),
                wish.keys(),
                wish.localRoutes());
    }

    /**
     * The history must show the reason long after the manifest and the registration are deleted.
     */
    @ParameterizedTest
    @EnumSource(RemovalReason.class)
    void whoGoesIsRememberedWithTheReason(RemovalReason why) throws Exception {
        feed.fulfil(FedFabrics.wish(WISHES));
        var gone = why == RemovalReason.REVOKED ? List.of("node3") : List.<String>of();
        var less = FedFabrics.wish(Wishes.of(0, 1, 2).community("red", 1, 2));

        feed.fulfil(
                new IntentReconciler.Wish(
                        less.intent(), less.keys(), new TreeSet<>(gone), less.localRoutes()));

        assertThat(authority.history().stream().map(each -> each.event()))
                .filteredOn(NodeEvent.Removed.class::isInstance)
                .extracting(event -> ((NodeEvent.Removed) event).why())
                .containsExactly(why);
    }

    @Test
    void whatOthersChangedIsChangedBack() throws Exception {
        feed.fulfil(FedFabrics.wish(WISHES));
        var other = new IntentReconciler(new MemoryEntities(authority), "beijing", new Random(3));
        other.fulfil(FedFabrics.wish(WISHES.key(3, 1)));

        feed.fulfil(FedFabrics.wish(WISHES));

        assertThat(FedFabrics.said(feed.published(), NodeGrant.class))
                .extracting(NodeGrant::recordKey)
                .contains(Wishes.keys(3, 0).recordKey());
    }

    /**
     * Records every command and its recipient before passing the command on.
     */
    private static final class Overheard implements Entities {
        private final List<EntityId> told = new ArrayList<>();
        private final List<CommandEnvelope> said = new ArrayList<>();
        private final Entities entities;

        Overheard(Entities entities) {
            this.entities = entities;
        }

        /**
         * Returns the last command that was sent to an entity of the given kind.
         */
        CommandEnvelope last(EntityKind kind) {
            return said.reversed().stream()
                    .filter(envelope -> envelope.to().kind() == kind)
                    .findFirst()
                    .orElseThrow();
        }

        @Override
        public CompletionStage<Outcome> send(CommandEnvelope envelope) {
            told.add(envelope.to());
            said.add(envelope);
            return entities.send(envelope);
        }

        @Override
        public <R extends QueryResult> CompletionStage<R> ask(EntityId entity, Query<R> query) {
            return entities.ask(entity, query);
        }
    }
}
