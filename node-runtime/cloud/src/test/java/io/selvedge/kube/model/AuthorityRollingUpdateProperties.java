// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.kube.model.FakeFleet.Host;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.function.Predicate;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/**
 * Tests the rolling update of three or five authority nodes. The operator runs on one of them, and
 * only while a majority works.
 */
class AuthorityRollingUpdateProperties {
  private static final int ROUNDS = 150;

  private FakeFleet fleet = new FakeFleet();
  private Random random = new Random(0);

  @Property(tries = 40)
  void replacesOneAuthorityAtATimeWhileNodesFail(@ForAll long seed) throws IOException {
    install(seed);
    fleet.release("new");
    for (int round = 0; round < ROUNDS; round++) {
      if (random.nextInt(8) == 0) {
        fleet.authorities().forEach(host -> host.isOnline = true);
        var host = random.nextBoolean() ? fleet.host(fleet.active) : pick(fleet.authorities());
        host.isOnline = random.nextBoolean();
      }
      run(1);
    }
    fleet.authorities().forEach(host -> host.isOnline = true);
    run(ROUNDS);
    assertComplete("new");
  }

  @Property(tries = 40)
  void brokenImageStopsAtOneStandbyAndIsRolledBackWhileANodeIsDead(@ForAll long seed)
      throws IOException {
    install(seed);
    var active = fleet.host(fleet.active);
    fleet.crashes = host -> fleet.authorities().contains(host) && host.image().equals("new");
    fleet.release("new");
    run(ROUNDS);
    assertThat(fleet.state().path("phase").asText()).isEqualTo("STOPPED");
    assertThat(authorities(host -> host.image().equals("new"))).hasSize(1).doesNotContain(active);

    // A standby that restarts now must keep the release that works.
    var other = pick(authorities(host -> host != active && host.isWorking()));
    other.isRestarting = true;
    fleet.advance(other);
    for (int round = 0; round < 3; round++) {
      fleet.plan().forEach(fleet::write);
    }
    other.isRestarting = false;
    run(5);
    assertThat(authorities(host -> host.image().equals("new"))).hasSize(1);

    // A dead connector would delay the rollback of the other connector.
    pick(authorities(host -> host.isSeparateAuthority && host.isWorking())).isOnline = false;
    fleet.release("old");
    if (!hasMajority()) {
      // No operator runs, so 'selvedge rollback' deletes the failing pod.
      for (var host : authorities(each -> each.image().equals("new"))) {
        fleet.delete(host, AgentPod.of(host.pods.getFirst()).uid());
      }
    }
    run(ROUNDS);
    assertComplete("old");
  }

  @Property(tries = 20)
  void updatesEverythingExceptTheAuthoritiesWhileOneIsDead(@ForAll long seed) throws IOException {
    install(seed);
    var dead = pick(authorities(host -> host.isSeparateAuthority));
    dead.isOnline = false;
    fleet.workloads.withObject("/rollout").put("maxUnavailable", "2");
    run(5);
    assertComplete("old");

    fleet.release("new");
    run(ROUNDS);
    assertThat(fleet.hosts.values())
        .allMatch(host -> host.image().equals(fleet.authorities().contains(host) ? "old" : "new"));
    assertThat(fleet.state().path("state").asText()).contains(dead.name + " (it is offline)");
  }

  @Property(tries = 20)
  void replacesOnlyTheNodeThatIsOutsideTheCluster(@ForAll long seed) throws IOException {
    install(seed);
    var outside =
        pick(authorities(host -> host.isSeparateAuthority && !host.name.equals(fleet.active)));
    outside.isOutsideCluster = true;
    fleet.release("new");
    run(ROUNDS);
    assertThat(authorities(host -> host.image().equals("new"))).containsExactly(outside);

    outside.isOutsideCluster = false;
    run(ROUNDS);
    assertComplete("new");
  }

  private void install(long seed) throws IOException {
    random = new Random(seed);
    fleet = new FakeFleet();
    fleet.add("cloud", PodTemplates.CLOUD, "").isSeparateAuthority = random.nextBoolean();
    for (int i = pick(List.of(2, 2, 4)); i > 0; i--) {
      fleet.add("cloud" + i, PodTemplates.CLOUD, "").isSeparateAuthority = true;
    }
    fleet.add("connector", PodTemplates.CONNECTOR, "");
    for (int i = random.nextInt(3); i >= 0; i--) {
      fleet.add("edge" + i, PodTemplates.EDGE, "");
    }
    fleet.release("old");
    run(ROUNDS / 3);
    assertComplete("old");
  }

  private void run(int rounds) throws IOException {
    for (int round = 0; round < rounds; round++) {
      fleet.now += 10;
      fleet.hosts.values().stream().filter(_ -> random.nextInt(3) > 0).forEach(fleet::advance);
      if (!hasMajority()) {
        continue;
      }
      var members = authorities(AuthorityRollingUpdateProperties::isMember);
      if (!members.contains(fleet.host(fleet.active))) {
        fleet.active = pick(members).name;
      }
      var image = fleet.workloads.path("image").asText();
      var outdated = authorities(host -> !host.image().equals(image));
      fleet.plan().forEach(fleet::write);
      var replaced = members.stream().filter(host -> !host.isWorking()).toList();
      if (!replaced.isEmpty()) {
        assertThat(replaced).as("%s", fleet.state()).hasSize(1);
        assertThat(members).as("%s", fleet.state()).isEqualTo(fleet.authorities());
        if (replaced.getFirst().name.equals(fleet.active)) {
          assertThat(outdated).as("the active node is the last one").isEqualTo(replaced);
        }
      }
    }
  }

  private void assertComplete(String image) throws IOException {
    assertThat(fleet.state().path("phase").asText())
        .as(fleet.state().path("state").asText())
        .isEqualTo("COMPLETE");
    assertThat(fleet.hosts.values())
        .allMatch(host -> !host.isOnline || (host.isWorking() && host.image().equals(image)));
    assertThat(Objects.requireNonNull(fleet.round().rollout()).verified()).isTrue();
  }

  private static boolean isMember(Host host) {
    return host.isWorking() && !host.isOutsideCluster;
  }

  private boolean hasMajority() {
    return authorities(AuthorityRollingUpdateProperties::isMember).size() * 2
        > fleet.authorities().size();
  }

  private List<Host> authorities(Predicate<Host> filter) {
    return fleet.authorities().stream().filter(filter).toList();
  }

  private <T> T pick(List<T> items) {
    return items.get(random.nextInt(items.size()));
  }
}
