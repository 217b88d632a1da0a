// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.selvedge.actors.audit.AuditEvent;
import io.selvedge.actors.audit.AuditEventFactory;
import io.selvedge.actors.audit.FabricStatus;
import io.selvedge.actors.audit.JdbcAuditRecorder;
import io.selvedge.actors.audit.JdbcAuditStatusReader;
import io.selvedge.actors.audit.JdbcAuditTrail;
import io.selvedge.actors.persistence.JournalDatabase;
import io.selvedge.actors.persistence.JournalException;
import io.selvedge.actors.persistence.TestJournals;
import io.selvedge.api.AuthorityApiHandler;
import io.selvedge.api.InMemoryAuthorityStatus;
import io.selvedge.api.SampleAuditHistory;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.ClusterSetIntent;
import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.HealthChange;
import io.selvedge.model.Intent;
import io.selvedge.model.NodeRole;
import io.selvedge.model.PolicyIntent;
import io.selvedge.model.Problem;
import io.selvedge.model.Report;
import io.selvedge.model.Report.TunnelStage;
import io.selvedge.node.diagnostics.ApiResponse;
import io.selvedge.node.diagnostics.DiagnosticsRequest;
import io.selvedge.node.diagnostics.HealthModel;
import io.selvedge.node.diagnostics.HealthModelInputs;
import io.selvedge.node.diagnostics.NodeObservation;
import io.selvedge.node.diagnostics.NodeStatistics;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs a console on an audit log in H2, with a clock that tests set. The fabric has a connector,
 * edge1 and edge2 at the site plant, and edge3 at the site shop. Its tunnels are established at
 * minute 1, and the clock starts at minute 20.
 */
final class ConsoleFixture implements AutoCloseable {
  static final JsonMapper JSON = new JsonMapper();

  final AtomicReference<Instant> now = new AtomicReference<>(AuditEventFactory.minute(20));
  final Map<String, Instant> lastSeen = new ConcurrentHashMap<>();
  final List<Problem> rejections = new CopyOnWriteArrayList<>();
  final List<DiagnosticsRequest> nodeQueries = new CopyOnWriteArrayList<>();
  final AuditEventFactory events = new AuditEventFactory();
  final JournalDatabase journal;
  final ConsoleServer server;
  final Map<String, NodeStatistics> statistics = new ConcurrentHashMap<>();

  final SortedMap<String, Intent.CommunityIntent> communities = new TreeMap<>();

  /** The observations that the node has in addition to the audit log. */
  final Map<String, NodeObservation> replies = new ConcurrentHashMap<>();

  volatile @Nullable Intent intent;
  int port;

  record Response(int status, Map<String, String> headers, String body) {
    String header(String name) {
      return headers.getOrDefault(name, "");
    }

    JsonNode json() throws IOException {
      return JSON.readTree(body);
    }
  }

  /** The path prefix of a session's API, and the header with its cookie. */
  record Login(String api, String cookie) {}

  ConsoleFixture(Path directory) throws JournalException, SQLException {
    journal = JournalDatabase.open(TestJournals.file(directory), TestJournals.singleNode("cloud1"));
    write(events.declared(0, "cloud1", "", NodeRole.CONNECTOR, 0));
    for (int edge = 1; edge <= 3; edge++) {
      write(events.declared(edge, "edge" + edge, edge < 3 ? "plant" : "shop", NodeRole.EDGE, 0));
      health(edge, HealthChange.Level.HEALTHY, "no problem is known", 1);
      report(0, edge, TunnelStage.ESTABLISHED, 1);
      report(edge, 0, TunnelStage.ESTABLISHED, 1);
    }
    health(0, HealthChange.Level.HEALTHY, "no problem is known", 1);
    report(1, 2, TunnelStage.ESTABLISHED, 1);
    report(2, 1, TunnelStage.ESTABLISHED, 1);
    Supplier<InMemoryAuthorityStatus> live =
        () -> new InMemoryAuthorityStatus(lastSeen, rejections, null, List.of());
    var api =
        new AuthorityApiHandler(
            new JdbcAuditTrail(journal.reads()), now::get, live, this::diagnose);
    var granted =
        new FabricStatus.Node(
            "granted",
            "granted",
            Instant.EPOCH,
            List.of("edge"),
            "",
            "",
            "",
            List.of(),
            null,
            List.of(),
            null,
            null,
            null,
            null);
    server =
        new ConsoleServer(
            new ConsoleDataSources(
                "beijing",
                "cloud1",
                new JdbcAuditStatusReader(journal.reads()),
                live,
                api::get,
                this::diagnose,
                () -> List.of(granted),
                () -> intent,
                now::get),
            0);
  }

  private ApiResponse diagnose(DiagnosticsRequest request) {
    if (request instanceof DiagnosticsRequest.Health health) {
      var inputs = health.recorded().withLabels(intent);
      var observations = new HashMap<>(inputs.observations());
      if (health.time() != DiagnosticsRequest.Health.Time.PAST) {
        observations.putAll(replies);
      }
      return ApiResponse.ok(
          HealthModel.evaluate(
              HealthModelInputs.recorded(
                  inputs.nodes(), observations, inputs.outages(), inputs.versions())));
    }
    if (request instanceof DiagnosticsRequest.Statistics) {
      return ApiResponse.ok(new NodeStatistics.ByNode(Map.copyOf(statistics)));
    }
    if (request instanceof DiagnosticsRequest.RefreshStatistics) {
      return ApiResponse.ok(true);
    }
    nodeQueries.add(request);
    return SampleAuditHistory.diagnosticsReply(request);
  }

  void report(int reporter, int peer, TunnelStage stage, double minute) throws SQLException {
    write(events.reported(reporter, peer, stage, minute));
  }

  void health(int node, HealthChange.Level level, String cause, double minute) throws SQLException {
    write(
        events.nodeReport(
            node, new Report.Health(null, new HealthChange(level, 0, cause)), minute));
  }

  void write(AuditEvent event) throws SQLException {
    try (var connection = journal.reads().getConnection()) {
      new JdbcAuditRecorder(connection).record(List.of(event));
    }
  }

  /** Sets an intent that has only node labels, policies and the {@link #communities}. */
  void declare(Map<String, Map<String, String>> labels, PolicyIntent policies) {
    intent =
        new Intent(
            new Intent.FabricIntent(
                "beijing",
                new TreeSet<>(),
                new TreeSet<>(),
                new TreeMap<>(),
                new TreeSet<>(),
                null,
                CloudPodNetworkSettings.NONE,
                ConnectorPorts.DEFAULT,
                FabricDnsSettings.DEFAULT,
                false),
            new TreeMap<>(),
            communities,
            new TreeMap<>(),
            ClusterSetIntent.NONE,
            policies,
            new TreeMap<>(labels),
            Duration.ZERO);
  }

  void advance(Duration time) {
    now.updateAndGet(before -> before.plus(time));
  }

  /** Returns the path of a new one-time link. */
  String link() throws IOException {
    var link = JSON.readTree(server.newLink(false)).path("body");
    port = link.path("port").asInt();
    return link.path("path").asText();
  }

  Login login() throws IOException {
    return login(link());
  }

  Login login(String link) throws IOException {
    var response = get(link);
    return new Login(
        "/api/%s/".formatted(response.header("location").replace("/?session=", "")),
        "Cookie: " + response.header("set-cookie").split(";", -1)[0]);
  }

  Response get(String target, String... headers) throws IOException {
    return send("GET " + target, "127.0.0.1:" + port, headers);
  }

  /** Sends a request exactly as it is given, which an HTTP client would not do. */
  Response send(String request, String host, String... headers) throws IOException {
    try (var socket = connect(request, host, headers)) {
      var parts = new String(socket.getInputStream().readAllBytes(), UTF_8).split("\r\n\r\n", 2);
      var lines = parts[0].lines().toList();
      return new Response(
          Integer.parseInt(lines.getFirst().split(" ", -1)[1]),
          lines.stream()
              .skip(1)
              .map(line -> line.split(": ", 2))
              .collect(Collectors.toMap(pair -> pair[0].toLowerCase(Locale.ROOT), pair -> pair[1])),
          parts[1]);
    }
  }

  Socket connect(String request, String host, String... headers) throws IOException {
    var socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setSoTimeout(30_000);
    var text = new StringBuilder(request + " HTTP/1.0\r\n");
    Stream.concat(Stream.of(host.isEmpty() ? "Accept: */*" : "Host: " + host), Stream.of(headers))
        .forEach(line -> text.append(line).append("\r\n"));
    socket.getOutputStream().write((text + "\r\n").getBytes(UTF_8));
    return socket;
  }

  @Override
  public void close() throws JournalException {
    server.close();
    journal.close();
  }
}
