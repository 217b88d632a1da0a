// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.behavior.ReconcilerFixtures;
import io.selvedge.actors.command.FabricCommand;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.fabric.FabricInventorySnapshot;
import io.selvedge.actors.fabric.FabricState.Member;
import io.selvedge.model.Bytes;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.CloudToEdgeAccessSettings;
import io.selvedge.model.ClusterSetIntent;
import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.Intent;
import io.selvedge.model.Intent.ServiceIntent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NodeRole;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.PolicyIntent;
import io.selvedge.model.Problem;
import io.selvedge.model.ServiceSpec;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Checks that routing only the changed objects yields the commands of routing all objects. */
class IntentToCommandsTranslatorProperties {
  private static final Intent.FabricIntent FABRIC =
      new Intent.FabricIntent(
          "a",
          new TreeSet<>(),
          new TreeSet<>(),
          new TreeMap<>(),
          new TreeSet<>(),
          null,
          CloudPodNetworkSettings.NONE,
          ConnectorPorts.DEFAULT,
          FabricDnsSettings.DEFAULT,
          false);
  private static final int NODES = 8;

  @Property(tries = 30)
  void cachesDoNotAffectTheCommands(@ForAll long seed) {
    var random = new Random(seed);
    var cache = new IntentTranslationCache();
    var acked = new AckedDesiredStateCache();
    var ackedInFull = new AckedDesiredStateCache();
    var intent =
        new Intent(
            FABRIC,
            new TreeMap<>(),
            new TreeMap<>(),
            new TreeMap<>(),
            ClusterSetIntent.NONE,
            PolicyIntent.EMPTY);
    var keys = PersistentSortedMap.<String, NodeKeys>empty();
    var directory = FabricInventorySnapshot.EMPTY;
    for (int step = 0; step < 80; step++) {
      intent = edit(intent, random);
      if (random.nextInt(4) == 0) {
        var pair = FabricFixture.keys(step, 0);
        keys =
            keys.with(
                nodeName(random),
                random.nextInt(4) == 0 ? null : new NodeKeys(pair.recordKey(), pair.ikeKey()));
      }
      var router = new IntentToCommandsTranslator(intent, keys, new TreeSet<>(), cache);
      var full =
          new IntentToCommandsTranslator(
              intent, keys, new TreeSet<>(), new IntentTranslationCache());

      var command = applyIntent(router, directory);
      assertThat(command).isEqualTo(applyIntent(full, directory));
      if (random.nextInt(10) == 0) {
        continue; // as if the command was lost
      }

      directory = apply(command, directory, step);
      if (random.nextInt(30) == 0) {
        acked.clear();
        ackedInFull.clear();
      }
      ackedInFull.onRouted(AckedDesiredStateCache.LastRoutingInputs.NONE);
      var routed = router.route(directory, acked);
      assertThat(routed).isEqualTo(full.route(directory, ackedInFull));
      for (var envelope : routed.outgoing()) {
        var problems =
            random.nextInt(5) > 0 ? List.<Problem>of() : List.of(Problem.error("failed"));
        acked.onReply(envelope, problems);
        ackedInFull.onReply(envelope, problems);
      }
      if (random.nextInt(30) == 0) {
        directory = FabricInventorySnapshot.EMPTY; // as after the loss of the journal
      }
    }
  }

  @Example
  void digestCoversNodesKeysAndCommunities() {
    var fabric = FabricFixture.of(0, 1, 2);

    assertThat(
            Stream.of(
                    fabric,
                    fabric.key(1, 1),
                    fabric.unregistered(2),
                    FabricFixture.of(0, 1),
                    fabric.community("red", 1),
                    fabric.community("red", 2))
                .map(each -> applyIntent(router(each), FabricInventorySnapshot.EMPTY).digest()))
        .doesNotHaveDuplicates();
  }

  private static IntentToCommandsTranslator router(FabricFixture fabric) {
    var desired = ReconcilerFixtures.desiredState(fabric);
    return new IntentToCommandsTranslator(
        desired.intent(), desired.keys(), new TreeSet<>(), new IntentTranslationCache());
  }

  private static FabricCommand.ApplyIntent applyIntent(
      IntentToCommandsTranslator router, FabricInventorySnapshot directory) {
    var commands = router.fabricCommands(directory, new TreeSet<>(), Bytes.of(new byte[32]));
    return (FabricCommand.ApplyIntent) commands.outgoing().getFirst().command();
  }

  /** Returns the directory after the Fabric entity has accepted a command. */
  private static FabricInventorySnapshot apply(
      FabricCommand.ApplyIntent command, FabricInventorySnapshot directory, int revision) {
    var members = new TreeMap<>(directory.members());
    for (var name : command.removedNodes()) {
      members.computeIfPresent(
          name, (_, member) -> new Member(member.uid(), false, member.revision()));
    }
    command
        .addedNodes()
        .forEach((name, uid) ->
            members.merge(
                name,
                new Member(uid.isEmpty() ? name + revision : uid, true, revision),
                (known, _) -> new Member(known.uid(), true, revision)));
    var named = new TreeMap<>(directory.resources());
    command.resources().forEach(entity -> named.put(entity.toString(), entity));
    return new FabricInventorySnapshot(
        "a", IntentVersion.NONE, command.digest(), members.size() + named.size(), members, named);
  }

  private static Intent edit(Intent intent, Random random) {
    var nodes = PersistentSortedMap.copyOf(intent.nodes());
    var communities = PersistentSortedMap.copyOf(intent.communities());
    var services = PersistentSortedMap.copyOf(intent.services());
    boolean deletes = random.nextInt(4) == 0;
    var name = "x" + random.nextInt(3);
    switch (random.nextInt(4)) {
      case 0 -> services = services.with("shop/" + name, deletes ? null : service(name, random));
      case 1 -> {
        var members = new TreeSet<String>();
        random.ints(random.nextInt(4)).forEach(_ -> members.add("a." + nodeName(random)));
        communities =
            communities.with(name, deletes ? null : new Intent.CommunityIntent(name, members));
      }
      default -> {
        var node = node(random);
        nodes = nodes.with(node.name(), deletes ? null : node);
      }
    }
    return new Intent(
        FABRIC, nodes, communities, services, ClusterSetIntent.NONE, PolicyIntent.EMPTY);
  }

  private static String nodeName(Random random) {
    return "node" + random.nextInt(NODES);
  }

  private static Intent.NodeIntent node(Random random) {
    return new Intent.NodeIntent(
        nodeName(random),
        random.nextInt(3) == 0 ? "uid" + random.nextInt(3) : "",
        new TreeSet<>(List.of(NodeRole.EDGE)),
        "site" + random.nextInt(5),
        "zone" + random.nextInt(2),
        "",
        new TreeSet<>(),
        random.nextBoolean() ? List.of(IpAddress.parse("192.0.2.1")) : List.of(),
        new TreeSet<>(),
        CloudToEdgeAccessSettings.PODS_ONLY,
        0);
  }

  /** Returns a service that is sometimes large enough to be split. */
  private static ServiceIntent service(String name, Random random) {
    var pods = new TreeSet<ServiceSpec.Pod>();
    for (int i = random.nextInt(3) + (random.nextBoolean() ? 40 : 0); i > 0; i--) {
      pods.add(
          new ServiceSpec.Pod(
              null, "pod" + i, IpAddress.parse("10.0.0." + i), ServiceSpec.PodAttributes.DEFAULT));
    }
    return new ServiceIntent(
        ServiceSpec.tombstone("shop", name), new TreeMap<>(Map.of(nodeName(random), pods)));
  }
}
