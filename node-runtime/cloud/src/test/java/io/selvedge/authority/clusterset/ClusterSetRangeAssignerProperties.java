// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.clusterset;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.authority.clusterset.ClusterSetRangeAssigner.Assigned;
import io.selvedge.authority.clusterset.ClusterSetRangeAssigner.Rejected;
import io.selvedge.model.AllowedRemoteClusterCidrs;
import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterSetIntent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordPublicKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Tests the ranges with which clusters join, for examples and for any sequence of joins. */
class ClusterSetRangeAssignerProperties {
  private static final String PODS = "10.42.0.0/16";
  private static final String SERVICES = "10.43.0.0/16";

  @Property(tries = 150)
  void noAddressHasTwoMeaningsInAnyCluster(@ForAll Random random) {
    var set = new ClusterSet(randomRanges("host", random));
    set.pool = cidrs("10.0.0.0/12 fd00::/44");
    for (int step = 0; step < 12; step++) {
      var name = "c" + random.nextInt(5);
      var before = set.state;
      var member = before.members().get(name);
      if (member != null && random.nextInt(3) == 0) {
        set.state = before.with(member.removed() ? member.withCidrsReleased() : member.asRemoved());
      } else {
        boolean translates = random.nextInt(4) > 0;
        var result = set.join(randomRanges(name, random), translates);
        if (translates) {
          assertThat(result).isInstanceOf(Assigned.class);
          var assigned = set.state;
          assertThat(set.join(set.real(name), true)).as("repeated").isEqualTo(result);
          set.state = assigned;
        } else if (result instanceof Assigned(var ranges)) {
          assertThat(ranges).isEqualTo(set.real(name));
        }
      }
      before.members().values().stream()
          .filter(each -> !each.name().equals(name))
          .forEach(each -> assertThat(set.state.members()).containsValue(each));
      set.assertUnambiguous();
    }
  }

  /** Returns disjoint ranges of different lengths, from a space so small that most overlap. */
  private static MemberClusterRanges randomRanges(String name, Random random) {
    var all = new ArrayList<Cidr>();
    while (all.size() < 4) {
      boolean v6 = random.nextInt(3) == 0;
      var space = Cidr.parse(v6 ? "fd00::/52" : "10.0.0.0/20");
      int length = space.length() + 2 + random.nextInt(3);
      var next = space.block(length, random.nextLong(space.blocks(length)));
      if (all.stream().noneMatch(next::overlaps)) {
        all.add(next);
      }
    }
    int pods = 1 + random.nextInt(2);
    return new MemberClusterRanges(
        name, new TreeSet<>(all.subList(0, pods)), new TreeSet<>(all.subList(pods, 4)));
  }

  @Example
  void equalClustersGetOnePrefixEachAndShareTheAliasOfTheHost() {
    var pods = PODS + " 2001:cafe:42::/56";
    var set = new ClusterSet(ranges("host", pods, SERVICES));

    var first = assigned(set.join(ranges("a", pods, SERVICES), true));
    var second = assigned(set.join(ranges("b", pods, SERVICES), true));

    assertThat(first.podCidrs()).isEqualTo(cidrs("10.192.0.0/16 fd5e:1fed::/56"));
    assertThat(second.podCidrs()).isEqualTo(cidrs("10.194.0.0/16 fd5e:1fed:0:200::/56"));
    assertThat(first.translation().aliases())
        .isEqualTo(second.translation().aliases())
        .containsOnlyKeys(cidrs("10.193.0.0/16 fd5e:1fed:0:100::/56"));
  }

  @Example
  void translatesOnlyThePrefixesThatOverlap() {
    var set = new ClusterSet(ranges("host", PODS, SERVICES));

    assertThat(assigned(set.join(ranges("a", "10.50.0.0/16", SERVICES), true)).translation())
        .matches(translation -> !translation.translates());
    var inServices = assigned(set.join(ranges("b", SERVICES, "10.96.0.0/16"), true));
    assertThat(inServices.translation().own()).hasSize(1);
    assertThat(inServices.translation().aliases()).isEmpty();
    var withServices = assigned(set.join(ranges("c", "10.51.0.0/16", PODS), true));
    assertThat(withServices.translation().own()).isEmpty();
    assertThat(withServices.translation().aliases()).containsValue(Cidr.parse(PODS));
  }

  @Example
  void laterClusterNeedsTheSettingForAnyPrefixThatATranslatingMemberUses() {
    var set = new ClusterSet(ranges("host", "10.42.0.0/17", SERVICES));
    set.join(ranges("a", PODS, SERVICES), true);

    Map.of(
            "10.42.128.0/17", "pod CIDR 10.42.0.0/16 of cluster a",
            "10.192.0.0/16", "pod CIDR 10.192.0.0/16 of cluster a",
            "10.193.0.0/17", "alias 10.193.0.0/17 in cluster a")
        .forEach((pods, overlap) -> {
          var rejected = rejected(set.join(ranges("b", pods, SERVICES), false));
          assertThat(rejected.problem()).contains(overlap);
          assertThat(rejected.fix()).contains("spec.translateCIDRs", "invite b --translate-cidrs");
        });
    assigned(set.join(ranges("b", "10.193.0.0/17", SERVICES), true));
    set.assertUnambiguous();
  }

  @Example
  void prefixOfARemovedClusterIsReusedOnlyByThatClusterUntilItIsReleased() {
    var set = new ClusterSet(ranges("host", PODS, SERVICES));
    set.pool = cidrs("10.200.0.0/15");
    var first = assigned(set.join(ranges("a", PODS, SERVICES), true));
    set.state = set.state.with(set.member("a").asRemoved());

    var exhausted = rejected(set.join(ranges("b", PODS, SERVICES), true));
    assertThat(exhausted.problem()).contains("the pool [10.200.0.0/15] has no free /16");
    assertThat(exhausted.fix()).contains("spec.translationPool", "cluster release");
    assertThat(assigned(set.join(ranges("a", PODS, SERVICES), true))).isEqualTo(first);

    set.state = set.state.with(set.member("a").asRemoved().withCidrsReleased());
    assertThat(assigned(set.join(ranges("b", PODS, SERVICES), true)).podCidrs())
        .isEqualTo(first.podCidrs());
  }

  @Example
  void aliasOfARemovedClusterKeepsItsMeaning() {
    var set = new ClusterSet(ranges("host", PODS, SERVICES));
    var first = assigned(set.join(ranges("a", PODS, SERVICES), true));
    set.state = set.state.with(set.member("a").asRemoved());

    var second = assigned(set.join(ranges("b", PODS, SERVICES), true));

    assertThat(second.podCidrs()).isEqualTo(cidrs("10.194.0.0/16"));
    assertThat(second.translation().aliases()).isEqualTo(first.translation().aliases());
    assertThat(assigned(set.join(ranges("a", PODS, SERVICES), true))).isEqualTo(first);
  }

  @Example
  void clusterThatMayTranslateDoesNotTakeOverTheAddressesOfARemovedCluster() {
    var set = new ClusterSet(ranges("host", "10.244.0.0/16", SERVICES));
    assertThat(assigned(set.join(ranges("a", PODS, SERVICES), true)).podCidrs())
        .isEqualTo(cidrs(PODS));
    set.state = set.state.with(set.member("a").asRemoved());
    var removed = set.state;

    assertThat(assigned(set.join(ranges("b", PODS, SERVICES), true)).podCidrs())
        .isEqualTo(cidrs("10.192.0.0/16"));

    set.state = removed.with(set.member("a").withCidrsReleased());
    assertThat(assigned(set.join(ranges("b", PODS, SERVICES), true)).podCidrs())
        .isEqualTo(cidrs(PODS));
  }

  @Example
  void newPoolAppliesAtTheNextJoinAndAliasesAreWithinWhatTheMemberAllows() {
    var set = new ClusterSet(ranges("host", PODS, SERVICES));
    set.join(ranges("a", PODS, SERVICES), true);
    set.pool = cidrs("172.16.0.0/12");
    set.allowedByMember = cidrs("10.0.0.0/8");
    assertThat(rejected(set.join(ranges("a", PODS, SERVICES), true)).problem())
        .contains("within spec.remoteCIDRs of Fabric a");

    set.allowedByMember = cidrs("172.24.0.0/13");
    var moved = assigned(set.join(ranges("a", PODS, SERVICES), true));

    assertThat(moved.podCidrs()).isEqualTo(cidrs("172.16.0.0/16"));
    assertThat(moved.translation().aliases()).containsOnlyKeys(cidrs("172.24.0.0/16"));
    assertThat(set.member("a").retainedCidrs()).isEqualTo(cidrs("10.192.0.0/16"));
  }

  @Example
  void addressOfAConnectorIsNeitherTranslatedNorAssigned() {
    var set = new ClusterSet(ranges("host", PODS, SERVICES));
    set.connectors.put("host", List.of(IpAddress.parse("10.192.7.7")));

    assertThat(assigned(set.join(ranges("a", PODS, SERVICES), true)).podCidrs())
        .isEqualTo(cidrs("10.193.0.0/16"));
    for (boolean translates : List.of(false, true)) {
      var rejected = rejected(set.join(ranges("b", "10.192.0.0/16", SERVICES), translates));
      assertThat(rejected.problem()).contains("connector address 10.192.7.7");
      assertThat(rejected.fix()).doesNotContain("translate");
    }
  }

  private static MemberClusterRanges assigned(ClusterSetRangeAssigner.Result result) {
    assertThat(result).isInstanceOf(Assigned.class);
    return ((Assigned) result).ranges();
  }

  private static Rejected rejected(ClusterSetRangeAssigner.Result result) {
    assertThat(result).isInstanceOf(Rejected.class);
    return (Rejected) result;
  }

  private static MemberClusterRanges ranges(String name, String pods, String reserved) {
    return new MemberClusterRanges(name, cidrs(pods), cidrs(reserved));
  }

  private static SortedSet<Cidr> cidrs(String text) {
    return Stream.of(text.split(" ", -1))
        .map(Cidr::parse)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** A host with its stored state, and the ranges that each cluster really has. */
  private static final class ClusterSet {
    final MemberClusterRanges host;
    final Map<String, MemberClusterRanges> real = new HashMap<>();
    final Map<String, List<IpAddress>> connectors = new HashMap<>();
    ClusterSetState state = ClusterSetState.EMPTY;
    SortedSet<Cidr> pool = new TreeSet<>();
    SortedSet<Cidr> allowedByMember = new TreeSet<>();

    ClusterSet(MemberClusterRanges host) {
      this.host = host;
      real.put(host.name(), host);
    }

    MemberClusterRanges real(String name) {
      return Objects.requireNonNull(real.get(name));
    }

    JoinedMemberCluster member(String name) {
      return Objects.requireNonNull(state.members().get(name));
    }

    ClusterSetRangeAssigner.Result join(MemberClusterRanges ranges, boolean translates) {
      var cluster =
          new ClusterSetIntent.DeclaredMemberCluster(new TreeSet<>(), new TreeSet<>(), translates);
      var intent =
          new ClusterSetIntent(
              "",
              "",
              new TreeSet<>(),
              new TreeSet<>(),
              pool,
              new TreeMap<>(Map.of(ranges.name(), cluster)),
              new TreeMap<>(),
              new TreeSet<>(),
              new TreeMap<>());
      var result =
          new ClusterSetRangeAssigner(
                  side(ranges, allowedByMember),
                  side(host, new TreeSet<>()),
                  state,
                  intent,
                  connectors)
              .assign();
      if (result instanceof Assigned(var assigned)) {
        var before = state.members().get(ranges.name());
        state =
            state.with(
                new JoinedMemberCluster(
                    assigned,
                    RecordPublicKey.ofHex("00".repeat(32)),
                    1,
                    new TreeSet<>(),
                    null,
                    true,
                    false,
                    before == null ? new TreeSet<>() : before.blockedCidrs(),
                    false,
                    ClusterSetMembershipVersion.of(1)));
        real.put(ranges.name(), ranges);
      }
      return result;
    }

    private static ClusterSetRangeAssigner.ClusterAddresses side(
        MemberClusterRanges ranges, SortedSet<Cidr> allowed) {
      var local = new TreeSet<>(ranges.podCidrs());
      local.addAll(ranges.reservedCidrs());
      return new ClusterSetRangeAssigner.ClusterAddresses(
          ranges, new AllowedRemoteClusterCidrs(ranges.name(), allowed, local));
    }

    /** Follows each pod CIDR to every other cluster and back, as the connectors do. */
    void assertUnambiguous() {
      var all = new ArrayList<>(List.of(host));
      state.activeMembers().forEach(member -> all.add(member.ranges()));
      assertDisjoint(all.stream().flatMap(each -> each.podCidrs().stream()).toList());
      for (var here : all) {
        var meanings = new ArrayList<>(real(here.name()).reservedCidrs());
        for (var there : all) {
          var exposed = there.translation().toExposed(real(there.name()).podCidrs());
          var local = here.translation().toLocal(exposed);
          assertThat(exposed).isEqualTo(there.podCidrs());
          assertThat(here.translation().toExposed(local)).isEqualTo(exposed);
          assertThat(exposed)
              .as("accepted by the nodes of " + here.name())
              .allMatch(cidr -> here.translation().conflictWith(cidr, !there.equals(here)) == null);
          meanings.addAll(local);
        }
        assertThat(meanings).containsAll(real(here.name()).podCidrs());
        assertDisjoint(meanings);
      }
    }

    private static void assertDisjoint(List<Cidr> cidrs) {
      assertThat(cidrs).allMatch(cidr -> cidrs.stream().filter(cidr::overlaps).count() == 1);
    }
  }
}
