// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.sa;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.paths.IkeDaemonAction;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.sa.EndToEndSaManager.Path;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import io.selvedge.plan.PeerTunnelPlan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;

class EndToEndSaManagerTest {
  private static final Path RELAYED = new Path("cloud", true);

  private final PeerTunnelPlan tunnel =
      Fabrics.plan(
              1,
              Fabrics.view(
                  Fabrics.of(
                      List.of(
                          new NodeShape(1, "a", Attachment.ANNOTATED),
                          new NodeShape(2, "b", Attachment.ANNOTATED)),
                      Map.of("line", List.of(1, 2)))))
          .tunnels()
          .filter(each -> each.daemon() == PeerTunnelPlan.IkeDaemon.END_TO_END)
          .findFirst()
          .orElseThrow();
  private final Path direct = new Path(tunnel.name(), true);
  private final EndToEndSaManager manager = new EndToEndSaManager();
  private long second;

  @Test
  void callsAnOfflinePeerRarelyButAtOnceWhenThePathChanges() {
    assertThat(run(10, new Path(null, false), _ -> List.of())).isEmpty();
    assertThat(run(4, RELAYED, _ -> List.of()))
        .containsExactly("10 Initiate", "11 Initiate", "13 Initiate");
    run(3_986, RELAYED, _ -> List.of());
    assertThat(run(3_000, RELAYED, _ -> List.of())).hasSize(10);
    assertThat(run(1, direct, _ -> List.of())).containsExactly("7000 Initiate");
    assertThat(manager.isBlocked(7_059_000)).isFalse();
    assertThat(manager.isBlocked(7_060_000)).isTrue();
  }

  @Test
  void leavesAWorkingOrUnusedTunnelAlone() {
    assertThat(run(100, RELAYED, at -> sa(at / 15, at))).isEmpty();
    assertThat(run(100, direct, _ -> sa(6, 100))).isEmpty();
    assertThat(run(100, RELAYED, _ -> sa(6, 100))).isEmpty();
  }

  @Test
  void replacesATunnelWhosePacketsAreNotAnswered() {
    assertThat(run(22, RELAYED, at -> sa(0, at))).containsExactly("21 Reauthenticate");
    assertThat(run(100, RELAYED, at -> sa(at, at))).isEmpty();
  }

  @Test
  void replacesATunnelOnlyAfterALongOutageOfTheRelay() {
    run(15, new Path(null, false), _ -> sa(0, 0));
    assertThat(run(30, RELAYED, _ -> sa(0, 0))).isEmpty();
    assertThat(run(30, new Path(null, false), _ -> sa(0, 0))).isEmpty();
    assertThat(run(1, RELAYED, _ -> sa(0, 0))).containsExactly("75 Reauthenticate");
  }

  private List<IkeSa> sa(long in, long out) {
    var connection = Objects.requireNonNull(tunnel.connection());
    var child =
        new IkeSa.ChildSa(
            1, connection.localSelectors(), connection.remoteSelectors(), "1", "2", in, out);
    return List.of(
        new IkeSa(
            1,
            connection.name(),
            tunnel.name(),
            IkeSa.State.ESTABLISHED,
            true,
            Fabrics.fabricAddress(1),
            tunnel.address(),
            4520,
            Duration.ZERO,
            false,
            List.of(child)));
  }

  /** Runs one step per second, and returns the actions with their times. */
  private List<String> run(int seconds, Path path, LongFunction<List<IkeSa>> sas) {
    var all = new ArrayList<String>();
    for (long end = second + seconds; second < end; second++) {
      var actions = new ArrayList<IkeDaemonAction>();
      manager.step(
          tunnel,
          new IkeSaAndRouteSnapshot(Map.of(tunnel.daemon(), sas.apply(second)), List.of()),
          path,
          second * 1_000,
          actions);
      actions.forEach(action -> all.add(second + " " + action.getClass().getSimpleName()));
    }
    return all;
  }
}
