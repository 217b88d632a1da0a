// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.AuthorityConstraints;
import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.TrustBundle.Authority;
import io.selvedge.model.RecordType;
import io.selvedge.model.Scope;
import io.selvedge.model.Subject;
import io.selvedge.model.Version;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.gossip.Refusal;
import io.selvedge.replication.gossip.ReplicatedScopes;
import io.selvedge.replication.gossip.SignedDatagram;
import io.selvedge.replication.gossip.Statements;
import io.selvedge.replication.index.RecordSet;
import io.selvedge.replication.index.ScopeHashes;
import io.selvedge.replication.node.FabricEffect.Announce;
import io.selvedge.replication.node.FabricEffect.Believe;
import io.selvedge.replication.node.FabricEffect.DuplicateIdentity;
import io.selvedge.replication.node.FabricEffect.Refused;
import io.selvedge.replication.node.FabricEffect.Reserve;
import io.selvedge.replication.node.FabricEffect.Send;
import io.selvedge.replication.node.FabricEffect.Store;
import io.selvedge.replication.record.Envelope;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import io.selvedge.replication.record.Verifier;
import io.selvedge.testing.TestKeys;
import io.selvedge.wire.GossipCodec;
import io.selvedge.wire.GossipMessage;
import io.selvedge.wire.MalformedRecord;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntFunction;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the record replica of edge 1. The test acts as its neighbours.
 */
class RecordReplicaTest {
    private static final Signer ROOT = TestKeys.signer(100);
    private static final Signer AUTHORITY = TestKeys.signer(101);
    private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
    private static final IpAddress UNDERLAY = IpAddress.parse("10.99.2.2");
    private static final IpAddress MOVED = IpAddress.parse("10.99.3.3");

    private static final Scope OTHERS = new Scope.OfCommunity("others");

    private final SplittableRandom random = new SplittableRandom(1);
    private final List<SignedRecord> enrolment = new ArrayList<>();
    private final Map<Integer, Long> versions = new TreeMap<>();
    private RecordReplica node = node(1);

    @BeforeEach
    void enrol() {
        enrolment.add(
                publish(
                        ROOT,
                        new Scope.Fabric(),
                        "trust",
                        new Payload.TrustBundle(
                                List.of(
                                        new Authority(
                                                AUTHORITY.key(),
                                                new AuthorityConstraints.Everything())))));
        enrolment.add(
                publish(AUTHORITY, new Scope.Fabric(), "fabric", Statements.settings("beijing")));
        for (int each = 0; each < 3; each++) {
            enrolment.add(grant(each));
        }
        enrolment.add(
                publish(
                        AUTHORITY,
                        new Scope.OfCommunity("line"),
                        "community:line",
                        Statements.line(1, 2)));
        node.start(enrolment, NOW, random);
    }

    @Test
    void reservesItsVersionsAndStoresBeforeItSends() {
        node.on(new FabricInput.Reached(new TreeSet<>(Set.of(Statements.node(0)))), NOW, random);
        receive(
                0,
                new GossipMessage.Interests(true, ReplicatedScopes.ALL, null, null, Bytes.EMPTY));
        var effects = node.on(new FabricInput.Underlay(List.of(UNDERLAY)), NOW, random);

        var kinds = effects.stream().<Class<?>>map(Object::getClass).distinct().toList();
        assertThat(kinds.getFirst()).isEqualTo(Reserve.class);
        assertThat(kinds.indexOf(Store.class)).isLessThan(kinds.indexOf(Send.class)).isPositive();
        assertThat(kinds).contains(Send.class, Believe.class);
    }

    @Test
    void saysOnlyWhatIsNew() {
        assertThat(endpoint(UNDERLAY)).isEqualTo(new Version(1, 1));
        assertThat(node.on(new FabricInput.Underlay(List.of(UNDERLAY)), NOW, random)).isEmpty();
        assertThat(node.on(new FabricInput.Underlay(List.of()), NOW, random)).isEmpty();
        assertThat(endpoint(MOVED)).isEqualTo(new Version(1, 2));
    }

    @Test
    void neverGivesAVersionTwiceOverACrash() {
        var before = endpoint(UNDERLAY);
        var reserved = new Version(1, 64);
        node =
                new RecordReplica(
                        self(1), node.records(), reserved, new RecordVerifier(), settings());
        node.start(enrolment, NOW, random);
        assertThat(endpoint(MOVED)).isGreaterThan(before).isGreaterThan(reserved);
    }

    @Test
    void goesAboveWhatAnEarlierLifeHasSaid() {
        endpoint(UNDERLAY);
        hearRecord(1, ownEndpoint(900));
        tick(3);
        assertThat(standingEndpoint()).isGreaterThan(new Version(1, 900));
    }

    @Test
    void aLivingTwinMakesItFallSilent() {
        endpoint(UNDERLAY);
        var said = new ArrayList<FabricEffect>();
        for (int round = 1; round <= 8; round++) {
            hearRecord(1, ownEndpoint(1_000L * round));
            said.addAll(tick(20));
        }
        assertThat(said).filteredOn(DuplicateIdentity.class::isInstance).hasSize(1);
        var before = standingEndpoint();
        node.on(new FabricInput.Underlay(List.of(MOVED)), NOW, random);
        assertThat(standingEndpoint()).isEqualTo(before);
    }

    @Test
    void admitsOnlyWhoIsGrantedAtItsAddress() {
        var message = new GossipMessage.Pull(new Scope.Fabric(), List.of());
        var genuine = SignedDatagram.seal(TestKeys.signer(2), message);
        var stranger = SignedDatagram.seal(TestKeys.signer(7), message);
        byte[] torn = genuine.toArray();
        torn[40] ^= 1; // This byte is part of the signature.

        assertThat(refusals(Statements.address(9), genuine)).contains("no node has this address");
        assertThat(refusals(Statements.address(2), stranger)).contains("not signed with the key");
        assertThat(refusals(Statements.address(2), Bytes.of(torn)))
                .contains("its signature does not hold");
        assertThat(refusals(Statements.address(2), genuine)).doesNotContain("signed");
        assertThat(node.refusals())
                .containsOnly(
                        Map.entry(Refusal.NOT_A_NODE, 1L),
                        Map.entry(Refusal.WRONG_KEY, 1L),
                        Map.entry(Refusal.BAD_SIGNATURE, 1L),
                        Map.entry(Refusal.NOT_A_NEIGHBOUR, 1L));
    }

    @Test
    void aDetourIsToldToThePeerAndHeardFromIt() {
        var detour = new GossipMessage.Detour();
        assertThat(node.on(new FabricInput.Detoured(Statements.node(2)), NOW, random))
                .contains(
                        new Send(
                                Statements.address(2),
                                SignedDatagram.seal(TestKeys.signer(1), detour)));
        var theirs = SignedDatagram.seal(TestKeys.signer(2), detour);
        assertThat(node.on(new FabricInput.Datagram(Statements.address(2), theirs), NOW, random))
                .containsExactly(new FabricEffect.DetourHeard(Statements.node(2)));
    }

    @Test
    void whoIsRevokedIsAdmittedNoMore() {
        var revocation = new Payload.Revocation(TestKeys.signer(2).key(), "lost");
        var record = publish(AUTHORITY, new Scope.Fabric(), "key:2", revocation);
        node.on(new FabricInput.Published(List.of(record)), NOW, random);
        var message = new GossipMessage.Pull(new Scope.Fabric(), List.of());
        assertThat(
                        refusals(
                                Statements.address(2),
                                SignedDatagram.seal(TestKeys.signer(2), message)))
                .contains("no node has this address");
    }

    @Test
    void membersFindEachOtherByTheLanAlone() {
        var other = node(2);
        other.start(enrolment, NOW, random);
        var announced =
                other.on(new FabricInput.Underlay(List.of(MOVED)), NOW, random).stream()
                        .filter(Announce.class::isInstance)
                        .map(effect -> ((Announce) effect).announcement())
                        .findFirst()
                        .orElseThrow();

        var effects = node.on(new FabricInput.Overheard(announced), NOW, random);

        assertThat(effects).anyMatch(Believe.class::isInstance);
        var believed = node.view().endpoint(Statements.node(2));
        assertThat(believed).isNotNull();
        assertThat(node.on(new FabricInput.Overheard(announced), NOW, random))
                .as("a repeated announcement")
                .noneMatch(Store.class::isInstance);
    }

    @Test
    void aForgedAnnouncementIsRefused() {
        var forged = endpointOfTwo(TestKeys.signer(7), 99);
        overhear(forged);
        assertThat(node.view().endpoint(Statements.node(2))).isNull();

        byte[] changed = endpointOfTwo(TestKeys.signer(2), 100).bytes().toArray();
        changed[changed.length - 1] ^= 1;
        var announcement = GossipCodec.encode(new GossipMessage.Push(List.of(Bytes.of(changed))));
        assertThat(node.on(new FabricInput.Overheard(announcement), NOW, random))
                .anyMatch(Refused.class::isInstance);
    }

    @Test
    void aFloodOfAnnouncementsIsCutOff() {
        long looked = 0;
        for (int i = 0; i < 2 * RecordReplica.OVERHEARD_MAX; i++) {
            looked +=
                    node
                            .on(new FabricInput.Overheard(Bytes.of(new byte[] {1})), NOW, random)
                            .stream()
                            .filter(Refused.class::isInstance)
                            .count();
        }
        assertThat(looked).isEqualTo(RecordReplica.OVERHEARD_MAX);
        assertThat(node.refusals())
                .containsEntry(Refusal.RATE, (long) RecordReplica.OVERHEARD_MAX)
                .containsEntry(Refusal.MALFORMED, (long) RecordReplica.OVERHEARD_MAX);
        tick(1);
        assertThat(node.on(new FabricInput.Overheard(Bytes.of(new byte[] {1})), NOW, random))
                .hasSize(1);
    }

    @Test
    void whatWasSaidOnTheLanBeforeSilencesNobody() {
        overhear(endpointOfTwo(TestKeys.signer(2), 1_000));
        tick(1);
        for (int captured = 1; captured <= 2 * RecordReplica.OVERHEARD_MAX; captured++) {
            overhear(endpointOfTwo(TestKeys.signer(2), captured));
        }

        var honest = endpointOfTwo(TestKeys.signer(2), 1_001);
        overhear(honest);
        assertThat(node.records().records(honest.slot())).containsExactly(honest);
        assertThat(node.refusals()).isEmpty();
    }

    @Test
    void anEdgeIsToldOnlyWhatItsGrantLetsItSee() {
        var hub = node(0);
        hub.start(enrolment, NOW, random);
        var secret =
                publish(
                        AUTHORITY,
                        OTHERS,
                        "community:others",
                        new Payload.Community("others", new TreeSet<>()));
        hub.on(new FabricInput.Published(List.of(secret)), NOW, random);
        hub.on(new FabricInput.Reached(new TreeSet<>(Set.of(Statements.node(1)))), NOW, random);
        var hashes = ScopeHashes.of(List.of(OTHERS));

        for (var asked :
                List.of(
                        new GossipMessage.Interests(
                                true, ReplicatedScopes.ALL, null, null, Bytes.EMPTY),
                        new GossipMessage.Interests(
                                false, hashes.digest(), null, null, hashes.packed()),
                        new GossipMessage.Pull(OTHERS, List.of(secret.slotHash())),
                        new GossipMessage.Listing(OTHERS, null, null, List.of()),
                        new GossipMessage.Buckets(OTHERS, 0, 0, Bytes.ofLongs(1)),
                        new GossipMessage.Digests(null, null, List.of()))) {
            var datagram = SignedDatagram.seal(TestKeys.signer(1), asked);
            var answers =
                    hub.on(new FabricInput.Datagram(Statements.address(1), datagram), NOW, random);
            assertThat(answers)
                    .as("%s", asked)
                    .noneMatch(effect -> effect instanceof Send(_, var said) && tells(said));
        }
        assertThat(hub.refusals()).containsEntry(Refusal.NOT_GRANTED, 4L);
    }

    /**
     * Returns whether the datagram reveals more than a summary digest of the scopes that both nodes replicate.
     */
    private static boolean tells(Bytes datagram) {
        try {
            var message = SignedDatagram.parse(datagram).message(new RecordVerifier());
            return !(message instanceof GossipMessage.Summary);
        } catch (MalformedRecord impossible) {
            throw new AssertionError(impossible);
        }
    }

    @Test
    void nothingIsReadOfWhatIsNotProvenOrTooLarge() {
        var garbage = Bytes.of(new byte[40]);
        var signed = Envelope.seal(Envelope.Kind.GOSSIP, TestKeys.signer(2), garbage);
        byte[] torn = signed.toArray();
        torn[torn.length - 1] ^= 1;
        var large = Bytes.of(new byte[Envelope.SIZE_MAX]);

        assertThat(refusals(Statements.address(2), signed)).contains("MALFORMED");
        assertThat(refusals(Statements.address(2), Bytes.of(torn))).contains("BAD_SIGNATURE");
        assertThat(
                        refusals(
                                Statements.address(2),
                                Envelope.seal(Envelope.Kind.GOSSIP, TestKeys.signer(2), large)))
                .contains("at most " + Envelope.SIZE_MAX);
    }

    @Test
    void whoFloodsCostsNoMoreSignaturesAndSilencesNobody() throws MalformedRecord {
        int[] checked = {0};
        Verifier counting =
                (key, bytes, signature) -> {
                    checked[0]++;
                    return true;
                };
        node = new RecordReplica(self(1), new RecordSet(), new Version(1, 0), counting, settings());
        node.start(enrolment, NOW, random);
        var message = new GossipMessage.Pull(new Scope.Fabric(), List.of());
        var sealed = SignedDatagram.seal(TestKeys.signer(2), message);
        for (int i = 0; i < 10_000; i++) {
            var flood = signedAs(i, sealed);
            node.on(new FabricInput.Datagram(Statements.address(2), flood), NOW, random);
        }
        assertThat(checked[0]).isLessThan(2_000);
        assertThat(node.refusals().get(Refusal.RATE)).isEqualTo(10_000 - checked[0]);

        int before = checked[0];
        receive(0, message);
        assertThat(checked[0]).as("another sender is still verified").isEqualTo(before + 1);

        var later = NOW.plusSeconds(10);
        var calm = new FabricInput.Datagram(Statements.address(2), signedAs(-1, sealed));
        node.on(calm, later, random);
        assertThat(checked[0]).as("after the flood has stopped").isEqualTo(before + 2);
        node.on(calm, later, random);
        assertThat(checked[0]).as("an identical datagram is not verified again").isEqualTo(before + 2);
    }

    /**
     * Returns the same datagram with a different signature.
     */
    private static Bytes signedAs(int number, Bytes datagram) throws MalformedRecord {
        var parts = GossipCodec.decodeDatagram(datagram);
        var signature = ByteBuffer.allocate(64).putInt(number).array();
        return GossipCodec.encode(
                new GossipCodec.Datagram(parts.sender(), Bytes.of(signature), parts.body()));
    }

    @Test
    void whatWasDroppedUnreadIsCounted() {
        node.on(new FabricInput.Overrun(7), NOW, random);
        assertThat(node.refusals()).containsExactly(Map.entry(Refusal.OVERRUN, 7L));
    }

    @Test
    void aHubProvesNoMoreOfAnEdgeThanItsPace() {
        IntFunction<GossipMessage> agreed = i -> new GossipMessage.Agreed(Bytes.ofLongs(i));

        assertThat(provenInTenSeconds(0, 32, agreed)).isEqualTo(320);
        assertThat(provenInTenSeconds(0, 100, agreed)).isBetween(500, 525);
        assertThat(provenInTenSeconds(1, 100, agreed)).as("the receiver is another edge").isEqualTo(1_000);
    }

    @Test
    void andLessOfOneWhoseRecordsComeTooFast() {
        IntFunction<GossipMessage> push =
                i ->
                        new GossipMessage.Push(
                                List.of(endpointOfTwo(TestKeys.signer(2), i + 1L).bytes()));

        assertThat(provenInTenSeconds(0, 32, push)).isBetween(100, 130);
    }

    @Test
    void butNotOfOneThatPassesSuchRecordsOn() {
        IntFunction<GossipMessage> ofEdgeOne =
                i -> new GossipMessage.Push(List.of(ownEndpoint(i + 1L).bytes()));

        assertThat(provenInTenSeconds(0, 32, ofEdgeOne)).isEqualTo(320);
        assertThat(node.refusals()).containsKey(Refusal.RATE);
    }

    /**
     * Returns the number of datagrams from edge 2 that the receiver admits in ten seconds.
     */
    private int provenInTenSeconds(
            int receiver, int perSecond, IntFunction<GossipMessage> message) {
        node = node(receiver);
        node.start(enrolment, NOW, random);
        node.on(new FabricInput.Reached(new TreeSet<>(Set.of(Statements.node(2)))), NOW, random);
        int proven = 0;
        for (int i = 0; i < 10 * perSecond; i++) {
            var datagram =
                    new FabricInput.Datagram(
                            Statements.address(2),
                            SignedDatagram.seal(TestKeys.signer(2), message.apply(i)));
            var effects = node.on(datagram, NOW.plusMillis(1_000L * i / perSecond), random);
            proven +=
                    effects.stream()
                                    .anyMatch(each ->
                                            each instanceof Refused(_, _, var why)
                                                    && why.contains("sends too much"))
                            ? 0
                            : 1;
        }
        return proven;
    }

    private static SignedRecord endpointOfTwo(Signer writer, long sequence) {
        return writer.sign(
                Statements.node(2),
                Statements.scope(2),
                new Version(1, sequence),
                new Payload.Endpoint(List.of(MOVED), 500, "userspace", 1));
    }

    private void overhear(SignedRecord record) {
        var message = new GossipMessage.Push(List.of(record.bytes()));
        node.on(new FabricInput.Overheard(GossipCodec.encode(message)), NOW, random);
    }

    private Version endpoint(IpAddress address) {
        node.on(new FabricInput.Underlay(List.of(address)), NOW, random);
        return standingEndpoint();
    }

    private Version standingEndpoint() {
        return node.records().records(Statements.scope(1)).stream()
                .filter(record -> record.header().type().equals(RecordType.ENDPOINT))
                .map(SignedRecord::version)
                .findFirst()
                .orElseThrow();
    }

    private SignedRecord ownEndpoint(long sequence) {
        return TestKeys.signer(1)
                .sign(
                        Statements.node(1),
                        Statements.scope(1),
                        new Version(1, sequence),
                        new Payload.Endpoint(List.of(MOVED), 500, "userspace", 1));
    }

    private void hearRecord(int about, SignedRecord record) {
        assertThat(record.header().subject()).isEqualTo(Statements.node(about));
        receive(0, new GossipMessage.Push(List.of(record.bytes())));
    }

    private void receive(int from, GossipMessage message) {
        var datagram = SignedDatagram.seal(TestKeys.signer(from), message);
        node.on(new FabricInput.Datagram(Statements.address(from), datagram), NOW, random);
    }

    private String refusals(IpAddress from, Bytes datagram) {
        return node.on(new FabricInput.Datagram(from, datagram), NOW, random).stream()
                .filter(Refused.class::isInstance)
                .toList()
                .toString();
    }

    private List<FabricEffect> tick(int times) {
        var effects = new ArrayList<FabricEffect>();
        for (int i = 0; i < times; i++) {
            effects.addAll(node.on(new FabricInput.Tick(), NOW, random));
        }
        return effects;
    }

    private RecordReplica node(int number) {
        return new RecordReplica(
                self(number), new RecordSet(), new Version(1, 0), new RecordVerifier(), settings());
    }

    private static GossipSettings settings() {
        return GossipSettings.DEFAULT;
    }

    private static RecordReplica.Self self(int number) {
        return new RecordReplica.Self(Statements.node(number), TestKeys.signer(number), ROOT.key());
    }

    private SignedRecord grant(int number) {
        var key = TestKeys.signer(number).key();
        var like = Statements.grant(number);
        return publish(
                AUTHORITY,
                Statements.scope(number),
                "uid-" + number,
                new Payload.NodeGrant(
                        like.name(),
                        like.roles(),
                        number == 0 ? "cloud" : "plant",
                        "",
                        "",
                        like.fabricAddress(),
                        like.podCidrs(),
                        List.of(),
                        number == 0 ? new TreeSet<>() : like.communities(),
                        new TreeSet<>(),
                        key,
                        like.ikeKey()));
    }

    private SignedRecord publish(Signer signer, Scope scope, String uid, Payload says) {
        long version = versions.merge(0, 1L, Long::sum);
        return signer.sign(new Subject("beijing", uid), scope, new Version(1, version), says);
    }
}
