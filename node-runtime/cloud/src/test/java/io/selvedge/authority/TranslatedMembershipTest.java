// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Cidr;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the authorities of a host and a member that both have the pod CIDR 10.100.0.0/16. */
class TranslatedMembershipTest {
  private static final String TRANSLATE = "translateCIDRs: true";

  @TempDir private Path temp;
  private FakeClusterAuthority host;
  private FakeClusterAuthority member;

  @BeforeEach
  void connect() throws Exception {
    host = new FakeClusterAuthority(temp.resolve("beijing"), "beijing", 0);
    member = new FakeClusterAuthority(temp.resolve("shanghai"), "shanghai", 0);
    declare(TRANSLATE + ", cidrs: [10.100.0.0/16, 10.96.0.0/16]");
    member.join(host, member.rangesAssignedBy(host));
    member.gossip(host);
  }

  @Test
  void eachClusterSeesTheAddressesThatWorkThereAlsoAfterTheFilesAreLost() throws Exception {
    assertConnected();
    assertThat(host.problems).isEmpty();
    assertThat(member.problems).isEmpty();

    var files = host.store.files();
    for (var file : files.keySet()) {
      Files.delete(host.store.directory().resolve(file));
    }
    host.restart(host.entities.history());
    member.gossip(host);

    assertConnected();
    assertThat(host.store.read().state().members().values())
        .singleElement()
        .matches(each -> each.ranges().translation().pairs().size() == 2);
  }

  @Test
  void laterChangesOfTheManifestsNeverChangeTheTranslation() throws Exception {
    host.fabricYaml =
        host.fabricYaml.replace("  zone:", "  translationPool: [172.16.0.0/12]\n  zone:");
    declare(TRANSLATE + ", cidrs: [10.100.0.0/14]");
    assertThat(host.problems).isEmpty();
    declare("");
    assertThat(host.problems).singleElement().asString().contains("until it joins again");
    declare("cidrs: [10.100.0.0/16]");
    assertThat(host.problems).anyMatch(each -> each.contains("or set spec.translateCIDRs"));
    declare(TRANSLATE + ", cidrs: [10.100.0.0/16, 10.193.0.0/24]");
    assertThat(host.problems).singleElement().asString().contains("alias 10.193.0.0/16");
    member.gossip(host);
    assertConnected();

    declare(TRANSLATE + ", cidrs: [10.100.0.0/17, 10.50.0.0/16]");
    member.gossip(host);
    assertThat(host.cluster("shanghai").admission().podCidrs())
        .hasToString("[10.50.0.0/16, 10.192.0.0/17]");
    assertThat(member.cluster("shanghai").admission().podCidrs())
        .hasToString("[10.50.0.0/16, 10.100.0.0/17]");
  }

  @Test
  void noFabricCanGrowIntoAnAlias() throws Exception {
    host.fabricYaml = host.fabricYaml.replace("[10.100.0.0/16]", "[10.100.0.0/16, 10.193.8.0/24]");
    member.fabricYaml =
        member.fabricYaml.replace("[10.96.0.0/16]", "[10.96.0.0/16, 10.193.8.0/24]");
    member.gossip(host);

    var overlap = "overlaps alias 10.193.0.0/16 in cluster shanghai";
    assertThat(host.problems).singleElement().asString().contains(overlap);
    assertThat(member.problems).singleElement().asString().contains(overlap);
    assertConnected();
  }

  @Test
  void translatedPrefixesStayBlockedAfterTheMembership() throws Exception {
    host.store.update(state -> state.with(state.activeMembers().getFirst().asRemoved()));
    member.gossip(host);
    assertThat(host.view().clusterSet().remoteCidrs()).hasToString("[10.192.0.0/16]");

    host.store.update(state ->
        state.with(Objects.requireNonNull(state.members().get("shanghai")).withCidrsReleased()));
    member.gossip(host);
    assertThat(host.view().clusterSet().remoteCidrs()).isEmpty();
    assertThat(member.view().clusterSet().translation().translates()).isFalse();
    assertThat(member.view().clusterSet().remoteCidrs()).hasToString("[10.193.0.0/16]");

    member.store.update(state -> state.with(Objects.requireNonNull(state.host()).asLeft()));
    member.settle();
    assertThat(member.view().clusterSet().isMember()).isFalse();
    assertThat(member.view().clusterSet().remoteCidrs())
        .containsExactly(Cidr.parse("10.193.0.0/16"));
  }

  private void assertConnected() {
    assertThat(host.cluster("shanghai").podCidrs("all")).hasToString("[10.192.0.0/23]");
    assertThat(host.cluster("beijing").podCidrs("all")).hasToString("[10.100.0.0/24]");
    assertThat(member.cluster("shanghai").podCidrs("all")).hasToString("[10.100.0.0/23]");
    assertThat(member.cluster("beijing").podCidrs("all")).hasToString("[10.193.0.0/24]");
  }

  private void declare(String spec) throws Exception {
    host.moreYaml =
        """
        --- { apiVersion: fabedge.io/v1alpha1, kind: Cluster, metadata: { name: shanghai }, spec: { %s } }
        --- { apiVersion: fabedge.io/v1alpha1, kind: Community, metadata: { name: all }, spec: { members: [%s] } }
        """
            .formatted(spec, "beijing.connector, shanghai.connector, shanghai.edge1");
    host.settle();
  }
}
