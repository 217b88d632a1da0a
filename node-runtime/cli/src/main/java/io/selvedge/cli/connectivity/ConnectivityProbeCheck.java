// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.connectivity;

import io.selvedge.cli.connectivity.ConnectivityCheckResult.Outcome;
import io.selvedge.cli.connectivity.ConnectivityTestInputs.TestNode;
import io.selvedge.cli.connectivity.ConnectivityTestPlan.TestedPath;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A connectivity check that a probe in a client pod decides.
 *
 * @param controls the probes that must also meet their expectation. They show that the client and
 *     the server work, so that a broken pod cannot pass a check that expects no response.
 */
record ConnectivityProbeCheck(
    ConnectivityTestKind test, TestedPath path, String name, Probe probe, List<Probe> controls) {
  static final int PORT = 8080;

  /** The second port of each server, which the test's network policies always allow. */
  static final int CONTROL_PORT = 8081;

  /** A group of client pods that run at the same time. The rounds run in this order. */
  enum ClientPodRound {
    BASELINE("pods, Services, DNS and MTU"),
    ISOLATION("isolation"),
    DENY("a policy that denies traffic"),
    ALLOW("a policy that allows a label"),
    OTHER_LABEL("that other labels remain denied");

    private final String subject;

    ClientPodRound(String subject) {
      this.subject = subject;
    }

    String subject() {
      return subject;
    }
  }

  /** The expected reaction of a server, as defined in {@code probe.sh}. */
  enum Expectation {
    OPEN,
    CLOSED,
    CLOSING
  }

  /** An operation of {@code probe.sh} that a client pod on one node performs. */
  record Probe(
      ClientPodRound round,
      TestNode from,
      Expectation expectation,
      String operation,
      String target,
      String argument) {
    String toArgument(int id) {
      return "%d %s %s %s %s"
          .formatted(id, expectation.name().toLowerCase(Locale.ROOT), operation, target, argument);
    }
  }

  /** The result of a probe, which is positive if the probe met its expectation. */
  record ProbeResult(boolean ok, String detail) {}

  /**
   * A running echo server with its Services. The maps contain one address for each IP family.
   *
   * @param name the name of the pod and of its ClusterIP Service
   */
  record EchoServer(
      String namespace, String name, Map<String, String> podIps, Map<String, String> clusterIps) {}

  static String family(String address) {
    return address.contains(":") ? "IPv6" : "IPv4";
  }

  /** Returns the checks of a path, for each IP family that the pods at both ends have. */
  static List<ConnectivityProbeCheck> of(TestedPath path, Function<TestNode, EchoServer> servers) {
    var checks = new ArrayList<ConnectivityProbeCheck>();
    var families = new TreeSet<>(servers.apply(path.to()).podIps().keySet());
    families.retainAll(servers.apply(path.from()).podIps().keySet());
    for (var test : path.tests()) {
      families.forEach(family -> new Builder(test, path, family, servers, checks).addChecks());
    }
    return checks;
  }

  List<Probe> probes() {
    return Stream.concat(Stream.of(probe), controls.stream()).toList();
  }

  /** Returns whether a control has failed, so that running the remaining probes is pointless. */
  boolean hasFailedControl(Map<Probe, ProbeResult> answers) {
    return controls.stream().map(answers::get).anyMatch(answer -> answer != null && !answer.ok());
  }

  /** Returns the result. A probe without an answer fails the check. */
  ConnectivityCheckResult evaluate(Map<Probe, ProbeResult> answers) {
    var missing =
        new ProbeResult(false, "the test timed out before this check; increase --timeout");
    var own = answers.getOrDefault(probe, missing);
    for (var control : controls) {
      var answer = answers.get(control);
      if (answer == null ? own.ok() : !answer.ok()) {
        return result(
            Outcome.FAILED,
            "not verified, because the control probe (%s from %s to port %s of %s) failed: %s"
                .formatted(
                    control.operation(),
                    control.from().label(),
                    control.argument(),
                    control.target(),
                    (answer == null ? missing : answer).detail()));
      }
    }
    return result(own.ok() ? Outcome.PASSED : Outcome.FAILED, own.detail());
  }

  private ConnectivityCheckResult result(Outcome outcome, String message) {
    return ConnectivityCheckResult.of(test, path, name, outcome, message);
  }

  /** Adds the checks of one test, path and IP family to a list. */
  private record Builder(
      ConnectivityTestKind test,
      TestedPath path,
      String family,
      Function<TestNode, EchoServer> servers,
      List<ConnectivityProbeCheck> checks) {
    void addChecks() {
      var server = servers.apply(path.to());
      var pod = address(path.to());
      var clusterIp = server.clusterIps().get(family);
      var name = "%s.%s.svc".formatted(server.name(), server.namespace());
      var headless = "%s-headless.%s.svc".formatted(server.name(), server.namespace());
      switch (test) {
        case POD -> {
          add("TCP", baseline("tcp", pod, PORT));
          add("UDP", baseline("udp", pod, PORT));
        }
        case MTU -> {
          add("full-size packets", baseline("mtu", pod, PORT));
          add("bulk transfer", baseline("bulk", pod, PORT));
        }
        case SERVICE -> {
          if (clusterIp != null) {
            add("ClusterIP over TCP", baseline("tcp", clusterIp, PORT));
            add("ClusterIP over UDP", baseline("udp", clusterIp, PORT));
          }
          if (checks.stream().noneMatch(each -> each.probe().target().equals(headless))) {
            var probe = baseline("tcp", headless, PORT);
            checks.add(
                new ConnectivityProbeCheck(test, path, "headless Service", probe, List.of()));
          }
        }
        case DNS -> {
          if (clusterIp != null) {
            add("name of a Service", baseline("dns", name, clusterIp));
            add("name of a headless Service", baseline("dns", headless, pod));
          }
        }
        case ISOLATION -> List.of("tcp", "udp").forEach(this::addIsolation);
        case POLICY -> List.of("tcp", "udp").forEach(this::addPolicy);
      }
    }

    private void addIsolation(String protocol) {
      var controls = new ArrayList<Probe>();
      for (var round : List.of(ClientPodRound.BASELINE, ClientPodRound.ISOLATION)) {
        var client = hasFamily(path.toPeer()) ? path.toPeer() : path.to();
        var server = hasFamily(path.fromPeer()) ? path.fromPeer() : path.from();
        controls.add(open(round, client, protocol, address(path.to()), PORT));
        controls.add(open(round, path.from(), protocol, address(server), PORT));
      }
      add(
          protocol.toUpperCase(Locale.ROOT) + " is dropped",
          direct(ClientPodRound.ISOLATION, Expectation.CLOSED, protocol, PORT),
          controls.toArray(Probe[]::new));
    }

    private void addPolicy(String protocol) {
      var name = protocol.toUpperCase(Locale.ROOT);
      var before = direct(ClientPodRound.BASELINE, Expectation.OPEN, protocol, PORT);
      var denied = direct(ClientPodRound.DENY, Expectation.CLOSING, protocol, PORT);
      var allowed = direct(ClientPodRound.ALLOW, Expectation.OPEN, protocol, PORT);
      add(
          name + " is denied",
          denied,
          before,
          direct(ClientPodRound.DENY, Expectation.OPEN, protocol, CONTROL_PORT));
      add(name + " is allowed by label", allowed, before, denied);
      add(
          name + " is denied for other labels",
          direct(ClientPodRound.OTHER_LABEL, Expectation.CLOSING, protocol, PORT),
          before,
          denied,
          allowed,
          direct(ClientPodRound.OTHER_LABEL, Expectation.OPEN, protocol, CONTROL_PORT));
    }

    private void add(String name, Probe probe, Probe... controls) {
      checks.add(
          new ConnectivityProbeCheck(
              test, path, "%s (%s)".formatted(name, family), probe, List.of(controls)));
    }

    private Probe baseline(String operation, String target, Object argument) {
      return open(ClientPodRound.BASELINE, path.from(), operation, target, argument);
    }

    private Probe direct(ClientPodRound round, Expectation expectation, String protocol, int port) {
      return new Probe(
          round, path.from(), expectation, protocol, address(path.to()), Integer.toString(port));
    }

    private static Probe open(
        ClientPodRound round, TestNode from, String operation, String target, Object argument) {
      return new Probe(round, from, Expectation.OPEN, operation, target, argument.toString());
    }

    private boolean hasFamily(TestNode host) {
      return servers.apply(host).podIps().containsKey(family);
    }

    private String address(TestNode host) {
      return Objects.requireNonNull(servers.apply(host).podIps().get(family));
    }
  }
}
