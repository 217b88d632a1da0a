// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.lab.CoreDns;
import io.selvedge.lab.DigResult;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabLifecycleManager;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.lab.ProgressPrinter;
import io.selvedge.lab.kubernetes.KubernetesBinaries;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests the node's DNS server against the Kubernetes DNS specification by running dig in a pod, and
 * compares the responses with those of a real CoreDNS that serves the same objects. Also tests the
 * global names of FabEdge. Requires root.
 */
@Tag("kubernetes")
class ClusterDnsIT {
  /**
   * Only checks that Kubernetes is available. These tests only send queries, so they need no reset
   * after a failure.
   */
  @RegisterExtension
  static final BeforeAllCallback KUBERNETES = KubernetesServer.availabilityCheck();

  private static final Path RESOURCES = Path.of("src/test/resources/io/selvedge/kubernetes/names");
  private static final String DEFAULT_DOMAIN = "default.svc.cluster.local";
  private static final String UPSTREAM = "127.0.0.53";
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final LabLifecycleManager SESSION =
      LabLifecycleManager.of("names", new ProgressPrinter(System.out)).withKubernetes();

  private static Lab lab;

  @BeforeAll
  static void up() throws IOException, KubernetesBinaries.Unavailable {
    var programs = KubernetesBinaries.find(Path.of("../.."), "coredns");
    SESSION.down();
    lab = SESSION.up(RESOURCES.resolve("lab"), (_, _) -> List.of(), TIMEOUT);
    Files.writeString(lab.files().resolve("nodes/edge1/resolv.conf"), "nameserver " + UPSTREAM);
    var settings =
        Files.writeString(
            lab.files().resolve("unbound.conf"),
"""
server:
  interface: %s
  username: ""
  chroot: ""
  pidfile: ""
  local-zone: . static
  local-zone: 2.0.192.in-addr.arpa. static
  local-data: "www.example.org. 30 A 192.0.2.80"
  local-data-ptr: "192.0.2.80 30 www.example.org"
"""
                .formatted(UPSTREAM));
    ProcessRunner.runOrThrow(
        lab.netns("edge1").command(List.of("unbound", "-c", settings.toString())), "");
    ProcessRunner.runOrThrow(
        lab.kubectl(List.of("create", "-f", "-")),
        Files.readString(RESOURCES.resolve("objects.yaml")));
    var _ = CoreDns.start(lab, "edge1", programs, UPSTREAM);
    for (var rule : rules().toList()) {
      await()
          .atMost(TIMEOUT)
          .pollDelay(Duration.ZERO)
          .until(() ->
              !selvedgeResponse(rule.query()).startsWith("NXDOMAIN cluster")
                  || rule.selvedgeResponse().startsWith("NXDOMAIN"));
    }
    await()
        .atMost(TIMEOUT)
        .until(() ->
            selvedgeResponse("www.example.org A").startsWith("NOERROR")
                && selvedgeResponse("db.@ AAAA").contains("fd00"));
  }

  @AfterAll
  static void down() {
    SESSION.down();
  }

  /**
   * A query from rules.txt with its expected responses.
   *
   * @param coreDnsResponse the response of CoreDNS, which equals that of Selvedge unless the file
   *     explains a difference
   */
  record Rule(String name, String query, String selvedgeResponse, String coreDnsResponse) {
    @Override
    public String toString() {
      return name + ": " + query;
    }
  }

  static Stream<Rule> rules() throws IOException {
    return Files.readAllLines(RESOURCES.resolve("rules.txt")).stream()
        .filter(line -> !line.startsWith("#"))
        .map(line -> line.split(" +\\| ", -1))
        .map(fields ->
            new Rule(fields[0], fields[1], fields[2], fields[fields.length == 5 ? 3 : 2]));
  }

  @ParameterizedTest
  @MethodSource("rules")
  void followsSpecAndMatchesCoreDnsExceptKnownDifferences(Rule rule) {
    var coreDnsResponse =
        summarize(dig("edge1", rule.query(), "@169.254.25.10", "-p", "" + CoreDns.PORT));
    assertThat(selvedgeResponse(rule.query()) + " | " + coreDnsResponse)
        .isEqualTo(rule.selvedgeResponse() + " | " + rule.coreDnsResponse());
  }

  @Test
  void answersAuthoritativelyWithThirtySecondTtl() {
    var found = dig("edge1-a", "till.@ A");
    assertThat(found.flags()).containsExactlyInAnyOrder("qr", "aa", "rd", "ra");
    assertThat(found.answers()).containsExactly("till." + DEFAULT_DOMAIN + ". 30 IN A 10.96.0.5");
    assertThat(dig("edge1-a", "missing.@ A").authority())
        .containsExactly(
            "cluster.local. 30 IN SOA ns.dns.cluster.local. hostmaster.cluster.local. 1 7200 1800"
                + " 86400 30");
  }

  @Test
  void podResolverFindsShortAndExternalNames() {
    assertThat(
            ProcessRunner.runOrThrow(
                lab.netns("edge1-a")
                    .command(List.of("getent", "ahostsv4", "plain", "www.example.org")),
                ""))
        .contains("10.96.0.6", "192.0.2.80");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
"""
till.default.svc.global A              | NOERROR A 10.96.0.5
till.default.svc.global AAAA           | NOERROR AAAA fd00:96::5
plain.default.svc.global AAAA          | NOERROR global
beijing.till.default.svc.global A      | NOERROR A 10.96.0.5
till.default.beijing.global A          | NOERROR A 10.96.0.5
db-0.beijing.db.default.svc.global A   | NOERROR A 10.244.0.60
shanghai.till.default.svc.global A     | NXDOMAIN global
7up.default.svc.global A               | NXDOMAIN global
""")
  void resolvesFabEdgeGlobalNames(String query, String response) {
    assertThat(selvedgeResponse(query)).isEqualTo(response);
  }

  @Test
  void listsNearestEndpointFirstOnEdgeAndConnector() {
    var query = "db.default.svc.global A";
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> {
          assertThat(dig("edge1-a", query).values()).containsExactly("10.244.1.61", "10.244.0.60");
          assertThat(dig("cloud1-a", query, "@10.244.0.1", "-p", "1053").values())
              .containsExactly("10.244.0.60", "10.244.1.61");
        });
    assertThat(dig("cloud1-a", "till.@ A", "@10.244.0.1", "-p", "1053").status())
        .isEqualTo("REFUSED");
  }

  @Test
  void ignoresQueriesFromLanNeighbors() {
    ProcessRunner.runOrThrow(
        lab.netns("box-plant")
            .command(List.of("ip", "route", "add", "169.254.25.10", "via", "192.168.50.11")),
        "");

    assertThat(dig("box-plant", "till.@ A", "@169.254.25.10", "+tcp").status()).isEmpty();
    assertThat(dig("edge1", "till.@ A", "@169.254.25.10").values()).containsExactly("10.96.0.5");
  }

  private static String selvedgeResponse(String query) {
    return summarize(dig("edge1-a", query));
  }

  private static DigResult dig(String from, String query, String... server) {
    return DigResult.query(
        lab.netns(from),
        Stream.concat(
                Stream.of(server), Stream.of(query.replace("@", DEFAULT_DOMAIN).split(" ", -1)))
            .toArray(String[]::new));
  }

  /** Summarizes a response with its records sorted, and without owner names and TTLs. */
  private static String summarize(DigResult response) {
    Function<List<String>, Stream<String>> data =
        records ->
            records.stream()
                .map(line ->
                    line.split(" ", 4)[3].replaceFirst("\\.$", "").replace(DEFAULT_DOMAIN, "@"))
                .sorted();
    var zone =
        response.authority().stream()
            .filter(line -> line.contains(" SOA "))
            .map(line -> line.substring(0, line.indexOf(". ")));
    return (response.status()
            + " "
            + (response.answers().isEmpty() ? zone : data.apply(response.answers()))
                .collect(Collectors.joining(", "))
            + data.apply(response.additional())
                .map(each -> " + " + each)
                .collect(Collectors.joining()))
        .strip();
  }
}
