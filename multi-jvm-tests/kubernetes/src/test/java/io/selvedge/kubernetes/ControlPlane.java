// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kubernetes;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.selvedge.lab.kubernetes.ClusterFolder;
import io.selvedge.lab.kubernetes.ControlPlaneCommands;
import io.selvedge.lab.kubernetes.KubernetesPrograms;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * A Kubernetes control plane of its own on loopback: etcd, API server, controller manager and
 * scheduler, with RBAC, bound tokens and nobody anonymous. It has no nodes but those that tests
 * declare. It ends with {@link #close}, and with this process. Not thread-safe.
 */
public final class ControlPlane implements AutoCloseable {
    private static final Duration PATIENCE = Duration.ofMinutes(3);
    private static final String STORE = ControlPlaneCommands.STORE;

    /** Tests run in the folder of their module. */
    private static final Path CHECKOUT = Path.of("../..");

    private final ControlPlaneCommands commands;
    private final ClusterFolder cluster;
    private final List<ServerProcess> others = new ArrayList<>();
    private ServerProcess etcd;
    private ServerProcess apiServer;
    private int backups;

    private ControlPlane(ControlPlaneCommands commands) throws IOException {
        this.commands = commands;
        this.cluster = commands.cluster();
        this.etcd = start(commands.etcd());
        this.apiServer = start(commands.apiServer());
    }

    /** Starts one and waits until it serves, about five seconds once its programs are there. */
    static ControlPlane start() throws IOException, KubernetesPrograms.Unavailable {
        var programs = KubernetesPrograms.find(CHECKOUT);
        var folder = Files.createTempDirectory("selvedge-kubernetes");
        var started =
                new ControlPlane(
                        new ControlPlaneCommands(
                                programs, ClusterFolder.create(folder, freePort()), freePort()));
        try {
            started.awaitReady();
            started.startOthers();
            started.await("get", "serviceaccount", "default");
            return started;
        } catch (IOException | RuntimeException failed) {
            started.close();
            throw failed;
        }
    }

    /** Its port, keys and certificates. */
    ClusterFolder folder() {
        return cluster;
    }

    /** The kubeconfig of one who may do everything. */
    public Path kubeconfig() {
        return cluster.kubeconfig(ClusterFolder.ADMIN);
    }

    /** The kubeconfig of a service account, with a token that is bound to it and ends. */
    public Path kubeconfigOf(String namespace, String serviceAccount) throws IOException {
        var token = kubectl("create", "token", serviceAccount, "--namespace", namespace).strip();
        return cluster.writeBearer(namespace + "-" + serviceAccount, token);
    }

    /** What kubectl answers one who may do everything; an {@link IOException} when it refuses. */
    public String kubectl(String... arguments) throws IOException {
        return run("", arguments);
    }

    /** Applies manifests as people do. */
    public String apply(String manifests) throws IOException {
        return run(manifests, "apply", "-f", "-");
    }

    /** The same, and nothing is stored. */
    public String rehearse(String manifests) throws IOException {
        return run(manifests, "apply", "--dry-run=server", "-f", "-");
    }

    /** What service accounts of the namespace selvedge asked, each request as a line of JSON. */
    public List<String> audited() throws IOException {
        return Files.readAllLines(cluster.path(ControlPlaneCommands.AUDIT_LOG));
    }

    /** Has the API server stand still: its connections stay, and nothing answers. */
    public void freeze() {
        apiServer.freeze();
    }

    public void thaw() {
        apiServer.thaw();
    }

    /** Kills the API server; what was written stays. */
    public void kill() {
        apiServer.close();
    }

    /** Starts the API server again where it was, and waits until it serves. */
    public void startAgain() throws IOException {
        apiServer = start(commands.apiServer());
        awaitReady();
    }

    /** Has etcd forget all versions before the newest. */
    public void compact() throws IOException, InterruptedException {
        var list = new ObjectMapper().readTree(kubectl("get", "--raw", "/api/v1/nodes?limit=1"));
        var request =
                HttpRequest.newBuilder(
                                URI.create(
                                        "http://127.0.0.1:%d/v3/kv/compaction"
                                                .formatted(commands.etcdPort())))
                        .POST(
                                HttpRequest.BodyPublishers.ofString(
                                        "{\"physical\":true,\"revision\":%s}"
                                                .formatted(list.at("/metadata/resourceVersion"))))
                        .build();
        try (var client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            var answer = client.send(request, HttpResponse.BodyHandlers.ofString());
            if (answer.statusCode() != HttpURLConnection.HTTP_OK) {
                throw new IOException(answer.body());
            }
        }
    }

    /**
     * Starts all anew with another CA, and other certificates and keys: no kubeconfig of before is
     * good any more.
     */
    public void renew() throws IOException {
        others.forEach(ServerProcess::close);
        others.clear();
        kill();
        ClusterFolder.create(cluster.folder(), cluster.port());
        startAgain();
        startOthers();
    }

    private void startOthers() throws IOException {
        others.add(start(commands.controllers()));
        others.add(start(commands.scheduler()));
    }

    /** Keeps what the cluster knows now, for {@link #restore}. */
    public Path backup() throws IOException {
        var backup = cluster.path("backup" + ++backups);
        etcd.freeze();
        copy(cluster.path(STORE), backup);
        etcd.thaw();
        return backup;
    }

    /** Has the cluster know what it knew at a backup, and no more. */
    public void restore(Path backup) throws IOException {
        apiServer.close();
        etcd.close();
        delete(cluster.path(STORE));
        copy(backup, cluster.path(STORE));
        etcd = start(commands.etcd());
        startAgain();
    }

    @Override
    public void close() throws IOException {
        others.reversed().forEach(ServerProcess::close);
        apiServer.close();
        etcd.close();
        delete(cluster.folder());
    }

    private static void copy(Path from, Path to) throws IOException {
        try (var files = Files.walk(from)) {
            for (var file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
    }

    private static void delete(Path folder) throws IOException {
        if (Files.notExists(folder)) {
            return;
        }
        try (var files = Files.walk(folder)) {
            for (var file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }

    private ServerProcess start(List<String> command) throws IOException {
        return ServerProcess.start(cluster.folder(), command);
    }

    private void awaitReady() throws IOException {
        await("get", "--raw", "/readyz");
    }

    private void await(String... question) throws IOException {
        long deadline = System.nanoTime() + PATIENCE.toNanos();
        while (true) {
            try {
                kubectl(question);
                return;
            } catch (IOException notYet) {
                if (System.nanoTime() > deadline) {
                    throw new IOException(
                            "no Kubernetes after %s: %s%n%s"
                                    .formatted(
                                            PATIENCE, notYet.getMessage(), apiServer.lastWords()),
                            notYet);
                }
                // A poll: it has no signal to wait for.
                LockSupport.parkNanos(Duration.ofMillis(100).toNanos());
            }
        }
    }

    private String run(String input, String... arguments) throws IOException {
        var command = commands.kubectl(List.of(arguments));
        var kubectl = new ProcessBuilder(command).redirectErrorStream(true).start();
        try (var in = kubectl.getOutputStream()) {
            in.write(input.getBytes(StandardCharsets.UTF_8));
        }
        var said = new String(kubectl.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        try {
            if (kubectl.waitFor() != 0) {
                throw new IOException(said.strip());
            }
            return said;
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while kubectl ran", stopped);
        }
    }

    static int freePort() throws IOException {
        try (var socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        }
    }
}
