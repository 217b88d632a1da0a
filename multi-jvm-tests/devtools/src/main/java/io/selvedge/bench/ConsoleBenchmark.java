// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.selvedge.actors.audit.JdbcAuditReplay;
import io.selvedge.actors.audit.JdbcAuditTrail;
import io.selvedge.actors.persistence.Journal;
import io.selvedge.actors.persistence.JournalException;
import io.selvedge.actors.persistence.JournalModeCheck;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.api.LiveFabricStatus;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.console.ConsoleServer;
import io.selvedge.console.ConsoleSources;
import io.selvedge.lab.JvmCommand;
import io.selvedge.lab.LabException;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.lab.ProgressPrinter;
import java.io.IOException;
import java.net.CookieManager;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/**
 * Measures the console's response times over HTTP for a simulated fabric, whose audit log is in an
 * H2 database. The console runs in a new JVM with the heap and compiler of a cloud node. The times
 * do not include rendering in a browser.
 */
final class ConsoleBenchmark implements Benchmark {
    private static final int STEPS = 20;
    private static final int CHANGES = 5;
    private static final JsonMapper JSON = new JsonMapper();

    private final int nodes;
    private final int heapMebibytes;
    private final ProgressPrinter progress;

    ConsoleBenchmark(int nodes, int heapMebibytes, ProgressPrinter progress) {
        this.nodes = nodes;
        this.heapMebibytes = heapMebibytes;
        this.progress = progress;
    }

    @Override
    public List<Measurement> measure(GitCheckout build) {
        if (build.isBaseline()) {
            throw new LabException(
                    ExitCode.USAGE, "this benchmark measures only this build: remove --against");
        }
        try {
            var directory = Files.createTempDirectory("selvedge-console-");
            try {
                progress.print("writing the audit log of %d nodes".formatted(nodes));
                try (var journal = open(directory)) {
                    new SyntheticAuditLog(journal.reads()).fill(nodes, Instant.now());
                }
                progress.print("measuring the console");
                var command =
                        new ArrayList<>(
                                JvmCommand.of(getClass().getName(), List.of(directory.toString())));
                command.addAll(1, List.of("-Xmx%dm".formatted(heapMebibytes), "-Xmn64m"));
                // Log messages can precede and follow the results.
                var lines =
                        ProcessRunner.runOrThrow(command, "")
                                .lines()
                                .filter(line -> line.startsWith("[{"))
                                .toList();
                return List.of(JSON.readValue(lines.getLast(), Measurement[].class));
            } finally {
                ProcessRunner.runOrThrow(List.of("rm", "-rf", directory.toString()), "");
            }
        } catch (IOException | SQLException | JournalException failed) {
            throw new LabException("failed to measure the console: " + failed, failed);
        }
    }

    /** Measures the audit log in the given directory, and prints the results as JSON. */
    public static void main(String[] args) throws Exception {
        try (var journal = open(Path.of(args[0]));
                var server = new ConsoleServer(sources(journal), 0);
                var client = HttpClient.newBuilder().cookieHandler(new CookieManager()).build()) {
            // A running authority has already used its database and its JSON library.
            var _ = new JdbcAuditTrail(journal.reads()).nodeNames();
            long started = System.nanoTime();
            var cpuAtStart = cpuTime();
            var link = JSON.readTree(server.newLink(true)).path("body");
            var origin = "http://127.0.0.1:" + link.path("port").asInt();
            var page =
                    client.send(
                                    request(origin + link.path("path").asText()),
                                    HttpResponse.BodyHandlers.discarding())
                            .headers()
                            .firstValue("Location")
                            .orElseThrow();
            var api = origin + "/api/" + page.substring(page.indexOf('=') + 1) + "/";
            while (get(client, api + "overview").at("/nodes/healthy").asInt() == 0) {
                requireProgress(started);
                Thread.sleep(100);
            }
            var results = new ArrayList<Measurement>();
            results.add(seconds("cold", "first overview after the link", secondsSince(started)));
            double coldCpu = cpuTime().minus(cpuAtStart).toMillis() / 1e3;
            results.add(seconds("coldCpu", "its CPU time, with the client", coldCpu));
            results.add(median("overview", "overview", STEPS, _ -> get(client, api + "overview")));
            results.add(
                    median("search", "node search", STEPS, i -> get(client, api + "nodes?q=" + i)));
            var now = Instant.now();
            var step = SyntheticAuditLog.HISTORY.dividedBy(STEPS + 1);
            var cpuBefore = cpuTime();
            results.add(
                    median(
                            "slider",
                            "step of the time slider",
                            STEPS,
                            i ->
                                    get(
                                            client,
                                            api
                                                    + "overview?at="
                                                    + now.minus(step.multipliedBy(i + 1)))));
            double stepCpu = cpuTime().minus(cpuBefore).toMillis() / 1e3 / STEPS;
            results.add(seconds("sliderCpu", "CPU time of a step, with the client", stepCpu));
            results.add(median("timeline", "timeline", 1, _ -> get(client, api + "timeline")));
            results.add(measureChanges(client, api, new SyntheticAuditLog(journal.reads())));
            System.gc();
            var runtime = Runtime.getRuntime();
            results.add(
                    new Measurement(
                            "heap",
                            "heap in use, with the database",
                            Measurement.Unit.BYTES,
                            (double) (runtime.totalMemory() - runtime.freeMemory())));
            System.out.println(JSON.writeValueAsString(results));
            client.shutdownNow();
        }
    }

    /** Measures the time from a write to the audit log until a viewer has the new overview. */
    private static Measurement measureChanges(HttpClient client, String api, SyntheticAuditLog log)
            throws Exception {
        try (var lines =
                client.send(request(api + "events"), HttpResponse.BodyHandlers.ofLines()).body()) {
            var events = lines.filter(line -> line.startsWith("event: ")).iterator();
            var _ = events.next();
            return median(
                    "change",
                    "change in the audit log until shown",
                    CHANGES,
                    edge -> {
                        long started = System.nanoTime();
                        log.disconnect(edge, Instant.now());
                        while (!events.next().endsWith("change")
                                || get(client, api + "overview").at("/nodes/unresponsive").asInt()
                                        <= edge) {
                            requireProgress(started);
                        }
                    });
        }
    }

    @FunctionalInterface
    private interface Action {
        void run(int round) throws Exception;
    }

    private static Measurement median(String name, String label, int rounds, Action action)
            throws Exception {
        var times = new double[rounds];
        for (int round = 0; round < rounds; round++) {
            long started = System.nanoTime();
            action.run(round);
            times[round] = secondsSince(started);
        }
        Arrays.sort(times);
        return seconds(name, label, times[rounds / 2]);
    }

    private static void requireProgress(long started) throws IOException {
        if (secondsSince(started) > 60) {
            throw new IOException("the console did not show the fabric within 60 s; raise --heap");
        }
    }

    private static Measurement seconds(String name, String label, double seconds) {
        return new Measurement(name, label, Measurement.Unit.SECONDS, seconds);
    }

    private static Duration cpuTime() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow();
    }

    private static double secondsSince(long nanos) {
        return (System.nanoTime() - nanos) / 1e9;
    }

    private static HttpRequest request(String url) {
        return HttpRequest.newBuilder(URI.create(url)).build();
    }

    private static JsonNode get(HttpClient client, String url)
            throws IOException, InterruptedException {
        var response = client.send(request(url), HttpResponse.BodyHandlers.ofByteArray());
        var body = JSON.readTree(response.body());
        if (response.statusCode() != 200) {
            throw new IOException("the console rejected a request: " + body);
        }
        return body;
    }

    private static ConsoleSources sources(Journal journal) {
        var empty = "{\"status\":200,\"body\":{}}";
        return new ConsoleSources(
                "bench",
                "connector",
                new JdbcAuditReplay(journal.reads()),
                () -> new LiveFabricStatus(Map.of(), List.of(), null),
                _ -> empty,
                _ -> empty,
                List::of,
                InstantSource.system());
    }

    private static Journal open(Path directory) throws JournalException {
        return Journal.open(
                JournalSettings.parse("h2:" + directory.resolve("journal"), "", directory),
                new JournalModeCheck("bench", "connector", new TreeSet<>(List.of("connector"))));
    }
}
