// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kubernetes;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.selvedge.lab.kubernetes.ControlPlaneCommands;
import io.selvedge.lab.kubernetes.ControlPlaneFiles;
import io.selvedge.lab.kubernetes.KubernetesBinaries;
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
 * A private Kubernetes control plane on the loopback interface: etcd, API server, controller
 * manager and scheduler. RBAC and bound tokens are enabled, and anonymous access is disabled. The
 * only Nodes are those that tests create.
 *
 * <p>The processes exit on {@link #close} or when this JVM exits. Not thread-safe.
 */
public final class ControlPlane implements AutoCloseable {
  private static final Duration START_TIMEOUT = Duration.ofMinutes(3);
  private static final String STORE = ControlPlaneCommands.ETCD_DATA_DIR;

  /** The repository root, relative to the module directory in which tests run. */
  private static final Path CHECKOUT = Path.of("../..");

  private final ControlPlaneCommands commands;
  private final ControlPlaneFiles cluster;
  private final List<ServerProcess> controllers = new ArrayList<>();
  private ServerProcess etcd;
  private ServerProcess apiServer;
  private int backups;

  private ControlPlane(ControlPlaneCommands commands) throws IOException {
    this.commands = commands;
    this.cluster = commands.cluster();
    this.etcd = start(commands.etcd());
    this.apiServer = start(commands.apiServer());
  }

  /**
   * Starts a control plane and waits until it is ready. This takes about five seconds once the
   * binaries are installed.
   */
  static ControlPlane start() throws IOException, KubernetesBinaries.Unavailable {
    var programs = KubernetesBinaries.find(CHECKOUT);
    var directory = Files.createTempDirectory("selvedge-kubernetes");
    var started =
        new ControlPlane(
            new ControlPlaneCommands(
                programs, ControlPlaneFiles.create(directory, freePort()), freePort()));
    try {
      started.awaitReady();
      started.startControllers();
      started.await("get", "serviceaccount", "default");
      return started;
    } catch (IOException | RuntimeException failed) {
      started.close();
      throw failed;
    }
  }

  /**
   * Returns the directory with the cluster's keys and certificates, which also provides the port of
   * the API server.
   */
  ControlPlaneFiles directory() {
    return cluster;
  }

  /** Returns the kubeconfig of the cluster administrator. */
  public Path kubeconfig() {
    return cluster.kubeconfig(ControlPlaneFiles.ADMIN);
  }

  /** Returns a kubeconfig for a service account, with a bound token that expires. */
  public Path kubeconfigOf(String namespace, String serviceAccount) throws IOException {
    var token = kubectl("create", "token", serviceAccount, "--namespace", namespace).strip();
    return cluster.writeBearer(namespace + "-" + serviceAccount, token);
  }

  /**
   * Runs kubectl as the cluster administrator and returns its output. Throws {@link IOException} if
   * kubectl fails.
   */
  public String kubectl(String... arguments) throws IOException {
    return run("", arguments);
  }

  /** Applies manifests with {@code kubectl apply}. */
  public String apply(String manifests) throws IOException {
    return run(manifests, "apply", "-f", "-");
  }

  /** Applies manifests as a server-side dry run, so that nothing is stored. */
  public String applyDryRun(String manifests) throws IOException {
    return run(manifests, "apply", "--dry-run=server", "-f", "-");
  }

  /**
   * Returns the audit log of the requests made by service accounts in the {@code selvedge}
   * namespace, one JSON line per request.
   */
  public List<String> auditLog() throws IOException {
    return Files.readAllLines(cluster.path(ControlPlaneCommands.AUDIT_LOG));
  }

  /** Suspends the API server. Its connections stay open, but requests get no response. */
  public void freeze() {
    apiServer.freeze();
  }

  public void thaw() {
    apiServer.thaw();
  }

  /** Kills the API server. The data in etcd is kept. */
  public void kill() {
    apiServer.close();
  }

  /** Restarts the API server on the same port and waits until it is ready. */
  public void restartApiServer() throws IOException {
    apiServer = start(commands.apiServer());
    awaitReady();
  }

  /** Compacts etcd, which discards all revisions before the latest. */
  public void compact() throws IOException, InterruptedException {
    var list = new ObjectMapper().readTree(kubectl("get", "--raw", "/api/v1/nodes?limit=1"));
    var request =
        HttpRequest.newBuilder(
                URI.create("http://127.0.0.1:%d/v3/kv/compaction".formatted(commands.etcdPort())))
            .POST(
                HttpRequest.BodyPublishers.ofString(
                    "{\"physical\":true,\"revision\":%s}"
                        .formatted(list.at("/metadata/resourceVersion"))))
            .build();
    try (var client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      var response = client.send(request, HttpResponse.BodyHandlers.ofString());
      if (response.statusCode() != HttpURLConnection.HTTP_OK) {
        throw new IOException(response.body());
      }
    }
  }

  /**
   * Restarts the Kubernetes components with a new CA, new certificates and new keys. All earlier
   * kubeconfigs become invalid.
   */
  public void rotateCa() throws IOException {
    controllers.forEach(ServerProcess::close);
    controllers.clear();
    kill();
    ControlPlaneFiles.create(cluster.directory(), cluster.port());
    restartApiServer();
    startControllers();
  }

  private void startControllers() throws IOException {
    controllers.add(start(commands.controllers(/* nodeLifecycle= */ false)));
    controllers.add(start(commands.scheduler()));
  }

  /** Copies the current etcd data for {@link #restore}, and returns the path of the copy. */
  public Path backup() throws IOException {
    var backup = cluster.path("backup" + ++backups);
    etcd.freeze();
    copy(cluster.path(STORE), backup);
    etcd.thaw();
    return backup;
  }

  /** Replaces the etcd data with a backup, discarding all later changes. */
  public void restore(Path backup) throws IOException {
    apiServer.close();
    etcd.close();
    delete(cluster.path(STORE));
    copy(backup, cluster.path(STORE));
    etcd = start(commands.etcd());
    restartApiServer();
  }

  @Override
  public void close() throws IOException {
    controllers.reversed().forEach(ServerProcess::close);
    apiServer.close();
    etcd.close();
    delete(cluster.directory());
  }

  private static void copy(Path from, Path to) throws IOException {
    try (var files = Files.walk(from)) {
      for (var file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file)));
      }
    }
  }

  private static void delete(Path directory) throws IOException {
    if (Files.notExists(directory)) {
      return;
    }
    try (var files = Files.walk(directory)) {
      for (var file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }

  private ServerProcess start(List<String> command) throws IOException {
    return ServerProcess.start(cluster.directory(), command);
  }

  private void awaitReady() throws IOException {
    await("get", "--raw", "/readyz");
  }

  private void await(String... arguments) throws IOException {
    long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
    while (true) {
      try {
        kubectl(arguments);
        return;
      } catch (IOException notYet) {
        if (System.nanoTime() > deadline) {
          throw new IOException(
              "Kubernetes is not ready after %s: %s%n%s"
                  .formatted(START_TIMEOUT, notYet.getMessage(), apiServer.logTail()),
              notYet);
        }
        // Poll, because the API server offers no readiness signal to wait for.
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
    var output = new String(kubectl.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    try {
      if (kubectl.waitFor() != 0) {
        throw new IOException(output.strip());
      }
      return output;
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while waiting for kubectl", stopped);
    }
  }

  static int freePort() throws IOException {
    try (var socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return socket.getLocalPort();
    }
  }
}
