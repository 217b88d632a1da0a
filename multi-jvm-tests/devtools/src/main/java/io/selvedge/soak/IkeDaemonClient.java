// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.soak;

import io.selvedge.bench.ProcessStats;
import io.selvedge.jvici.ViciClient;
import io.selvedge.jvici.ViciMessage;
import io.selvedge.lab.Lab;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Controls one IKE daemon of a lab node through its VICI socket. */
record IkeDaemonClient(Path directory) {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** Returns the daemons that a node has ever started, sorted by name. */
  static List<IkeDaemonClient> of(Lab lab, String node) {
    try (var directories = Files.list(lab.files().resolve("nodes/" + node + "/data"))) {
      return directories
          .filter(each -> Files.exists(each.resolve("charon.vici")))
          .sorted()
          .map(IkeDaemonClient::new)
          .toList();
    } catch (NoSuchFileException reinstalling) {
      return List.of();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  String name() {
    return String.valueOf(directory.getFileName());
  }

  /** Returns the daemon's process, if it runs. */
  Stream<ProcessStats> findIn(List<ProcessStats> processes) {
    try {
      var pid = Files.readString(directory.resolve("charon.pid")).strip();
      return processes.stream().filter(process -> pid.equals(String.valueOf(process.id())));
    } catch (IOException stopped) {
      return Stream.of();
    }
  }

  /** Returns the number of IKE SAs and CHILD_SAs, which is zero if the daemon does not respond. */
  int countSas() {
    try (var vici = connect()) {
      return ikeSas(vici).stream()
          .mapToInt(sa -> 1 + sa.section("child-sas").sections().size())
          .sum();
    } catch (IOException stopped) {
      return 0;
    }
  }

  /** Starts a rekey of all IKE SAs or all CHILD_SAs, and returns how many rekeys were started. */
  int rekey(boolean ike) {
    int started = 0;
    try (var vici = connect()) {
      for (var sa : ikeSas(vici)) {
        for (var each : ike ? List.of(sa) : sa.section("child-sas").sections().values()) {
          if (Set.of("ESTABLISHED", "INSTALLED").contains(each.text("state", ""))) {
            vici.call(
                "rekey",
                ViciMessage.builder()
                    .put(ike ? "ike-id" : "child-id", each.text("uniqueid", ""))
                    .build());
            started++;
          }
        }
      }
    } catch (IOException gone) {
      // A fault has removed the daemon or the SA.
    }
    return started;
  }

  private ViciClient connect() {
    return new ViciClient(directory.resolve("charon.vici"), TIMEOUT);
  }

  private static List<ViciMessage> ikeSas(ViciClient vici) throws IOException {
    return vici.stream("list-sas", "list-sa", ViciMessage.EMPTY).stream()
        .flatMap(event -> event.sections().values().stream())
        .toList();
  }
}
