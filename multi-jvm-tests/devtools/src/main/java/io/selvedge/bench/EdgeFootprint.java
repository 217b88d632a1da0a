// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.bench.Measurement.Unit;
import io.selvedge.lab.Await;
import io.selvedge.lab.LabException;
import io.selvedge.lab.Progress;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What an edge takes of its machine when nothing happens: memory a minute after its lab converged,
 * and processor time in the minute from then on. The edge is the one with the most peers.
 *
 * @param manifests of the lab, the same for every build
 */
record EdgeFootprint(Path manifests, Progress progress) implements Benchmark {
    private static final Duration SETTLING = Duration.ofMinutes(1);

    /** All that a node does at rest it does within this time, but for measuring MTUs. */
    private static final Duration WATCHED = Duration.ofMinutes(1);

    @Override
    public List<Measurement> measure(Checkout build) {
        try {
            build.lab("up", "-f", manifests.toString());
            var edge = edge(build.lab("status", "-o", "json"));
            var network = build.lab("exec", edge, "--", "readlink", "/proc/self/ns/net").strip();
            progress.print("the lab has converged; " + edge + " is watched for two minutes");
            Await.pass(SETTLING);
            return figures(new NetworkProcesses(network));
        } finally {
            build.removeLab();
        }
    }

    private static List<Measurement> figures(NetworkProcesses edge) {
        var jvm = edge.jvm();
        var rss = figure("rss", "memory of the JVM", Unit.BYTES, jvm.bytes("VmRSS"));
        var anonymous = figure("anonymous", "  of it no file's", Unit.BYTES, jvm.bytes("RssAnon"));
        var threads = figure("threads", "  its threads", Unit.PIECES, jvm.number("Threads"));
        var before = edge.time();
        long written = edge.writes();
        long start = System.nanoTime();
        Await.pass(WATCHED);
        double seconds = (System.nanoTime() - start) / 1e9;
        var spent = edge.time().minus(before);
        double writes = (edge.writes() - written) / seconds;
        var jars = Jars.of(jvm.id());
        return List.of(
                rss,
                anonymous,
                threads,
                figure("cpu", "processor time", Unit.MILLISECONDS, spent.toMillis() / seconds),
                figure("writes", "system calls that write", Unit.RATE, writes),
                figure("jars", "Selvedge's own jars", Unit.BYTES, jars.own()),
                figure("libraries", "other jars", Unit.BYTES, jars.others()));
    }

    private static Measurement figure(String name, String words, Unit unit, Number value) {
        return new Measurement(name, words, unit, value.doubleValue());
    }

    /** Of the nodes that are edges, the one with the most tunnels. */
    static String edge(String status) {
        try {
            return list(JSON.std.mapFrom(status).get("nodes")).stream()
                    .filter(node -> List.of("edge").equals(node.get("roles")))
                    .max(Comparator.comparingInt(node -> list(node.get("tunnels")).size()))
                    .map(node -> String.valueOf(node.get("node")))
                    .orElseThrow(() -> new LabException("the lab has no edge"));
        } catch (IOException malformed) {
            throw new LabException("'lab status -o json' says: " + status, malformed);
        }
    }

    @SuppressWarnings("unchecked") // in the status, lists are of objects
    private static List<Map<String, Object>> list(@Nullable Object value) {
        return value instanceof List<?> list ? (List<Map<String, Object>>) list : List.of();
    }
}
