// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.postgres;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/**
 * A dedicated PostgreSQL server for tests. It listens on a free loopback port, stores its data in a
 * temporary directory, and runs as the unprivileged user {@code postgres} if the tests run as root.
 *
 * <p>The server stops on {@link #close}. It also stops when this process exits for any reason,
 * because a wrapper shell watches a pipe from this process. Thread-safe.
 */
public final class TestPostgresServer implements AutoCloseable {
  private static final Path INSTALL_DIR = Path.of("/usr/lib/postgresql");
  private static final String HOST = "127.0.0.1";
  private static final String USER = "selvedge";
  private static final String PASSWORD = "only for tests";
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /**
   * A shell script that runs PostgreSQL and stops it when the test JVM exits. The script waits for
   * its standard input, a pipe from the JVM, to close and then sends SIGINT to the server.
   */
  private static final String STOP_WITH_PARENT =
      "\"$@\" & cat >/dev/null; kill -INT $! 2>/dev/null; wait $!";

  /**
   * Controls whether PostgreSQL flushes commits to disk. Most tests do not need this, because they
   * never crash the host.
   */
  public enum Durability {
    NONE("off"),
    /** Each commit waits until the data is on disk, as in production. */
    FULL("on");

    private final String fsync;

    Durability(String fsync) {
      this.fsync = fsync;
    }
  }

  private final Path bin;
  private final Path directory;
  private final int port;
  private final AtomicInteger databases = new AtomicInteger();
  private Process server;

  private TestPostgresServer(Path bin, Path directory, int port, Process server) {
    this.bin = bin;
    this.directory = directory;
    this.port = port;
    this.server = server;
  }

  /**
   * Starts a PostgreSQL server and waits until it accepts connections, which takes about two
   * seconds.
   */
  public static TestPostgresServer start(Durability durability) throws IOException {
    var bin = newestInstalled();
    var directory = Files.createTempDirectory("selvedge-postgres");
    if (isRoot()) {
      var users = directory.getFileSystem().getUserPrincipalLookupService();
      Files.setOwner(directory, users.lookupPrincipalByName("postgres"));
    }
    var password = directory.resolve("password");
    Files.writeString(password, PASSWORD);
    var data = directory.resolve("data").toString();
    run(
        bin.resolve("initdb").toString(),
        "--pgdata=" + data,
        "--username=" + USER,
        "--auth=scram-sha-256",
        "--pwfile=" + password,
        "--encoding=UTF8",
        "--locale=C.UTF-8",
        "--no-sync");
    Files.writeString(
        Path.of(data, "postgresql.auto.conf"),
        """
        fsync = %1$s
        full_page_writes = %1$s
        listen_addresses = '%2$s'
        unix_socket_directories = ''
        shared_buffers = 32MB
        max_connections = 100
        """
            .formatted(durability.fsync, HOST));
    int port = freePort();
    var started = new TestPostgresServer(bin, directory, port, spawn(bin, directory, port));
    started.awaitReady();
    return started;
  }

  /** Creates a new, empty database on this server. */
  public TestDatabase newDatabase() {
    var name = "test" + databases.incrementAndGet();
    try {
      run(bin.resolve("createdb").toString(), "-h", HOST, "-p", port(), "-U", USER, name);
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
    return new TestDatabase(HOST, port, name, USER, PASSWORD);
  }

  /** Shuts the server down cleanly, which closes all client connections. */
  public synchronized void stop() {
    shutDown(server);
  }

  /**
   * Restarts the server after {@link #stop} with all committed data, and waits until it accepts
   * connections.
   */
  public synchronized void restart() throws IOException {
    server = spawn(bin, directory, port);
    awaitReady();
  }

  /**
   * Suspends the server with SIGSTOP. Requests are buffered and are processed after {@link #thaw}.
   */
  public void freeze() throws IOException {
    signal("-STOP");
  }

  /** Resumes the server after {@link #freeze}. */
  public void thaw() throws IOException {
    signal("-CONT");
  }

  private synchronized void signal(String signalFlag) throws IOException {
    var command = new ArrayList<>(List.of("kill", signalFlag));
    server
        .descendants()
        .filter(process -> process.info().command().orElse("").endsWith("/postgres"))
        .forEach(process -> command.add(Long.toString(process.pid())));
    if (exitCode(command) != 0) {
      throw new IOException("failed to signal PostgreSQL: " + command);
    }
  }

  @Override
  public synchronized void close() throws IOException {
    shutDown(server);
    try (var files = Files.walk(directory)) {
      for (var file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }

  private String port() {
    return Integer.toString(port);
  }

  private void awaitReady() throws IOException {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    var ready = List.of(bin.resolve("pg_isready").toString(), "-q", "-h", HOST, "-p", port());
    while (exitCode(ready) != 0) {
      if (System.nanoTime() > deadline) {
        close();
        throw new IOException("PostgreSQL did not start on port " + port);
      }
      // Poll, because the server does not signal when it is ready.
      LockSupport.parkNanos(Duration.ofMillis(20).toNanos());
    }
  }

  private static Process spawn(Path bin, Path directory, int port) throws IOException {
    var command = new ArrayList<>(List.of("sh", "-c", STOP_WITH_PARENT, "sh"));
    command.addAll(
        List.of(
            bin.resolve("postgres").toString(),
            "-D",
            directory.resolve("data").toString(),
            "-p",
            Integer.toString(port)));
    return new ProcessBuilder(asPostgresUser(command))
        .redirectErrorStream(true)
        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
        .start();
  }

  private static void shutDown(Process server) {
    try {
      server.getOutputStream().close();
      if (!server.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
        server.descendants().forEach(ProcessHandle::destroyForcibly);
      }
    } catch (IOException alreadyEnded) {
      server.destroy();
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private static void run(String... command) throws IOException {
    int code = exitCode(asPostgresUser(List.of(command)));
    if (code != 0) {
      throw new IOException(command[0] + " exited with code " + code);
    }
  }

  private static int exitCode(List<String> command) throws IOException {
    var builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().putAll(Map.of("PGPASSWORD", PASSWORD, "LC_ALL", "C.UTF-8"));
    var process = builder.redirectOutput(ProcessBuilder.Redirect.DISCARD).start();
    try {
      return process.waitFor();
    } catch (InterruptedException interrupted) {
      process.destroy();
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while running " + command.getFirst(), interrupted);
    }
  }

  /**
   * Wraps a command so that it runs as the user {@code postgres} if this process is root, because
   * PostgreSQL cannot run as root.
   */
  private static List<String> asPostgresUser(List<String> command) {
    if (!isRoot()) {
      return command;
    }
    var wrapped =
        new ArrayList<>(
            List.of("setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups", "--"));
    wrapped.addAll(command);
    return wrapped;
  }

  private static boolean isRoot() {
    return System.getProperty("user.name").equals("root");
  }

  private static Path newestInstalled() throws IOException {
    if (Files.isDirectory(INSTALL_DIR)) {
      try (var versions = Files.list(INSTALL_DIR)) {
        var newest =
            versions
                .map(version -> version.resolve("bin"))
                .filter(bin -> Files.isExecutable(bin.resolve("initdb")))
                .max(Comparator.naturalOrder());
        if (newest.isPresent()) {
          return newest.get();
        }
      }
    }
    throw new IOException(
        ("no PostgreSQL server found in %s; install it with 'apt-get install" + " postgresql'")
            .formatted(INSTALL_DIR));
  }

  private static int freePort() throws IOException {
    try (var socket = new ServerSocket(0, 1, InetAddress.ofLiteral(HOST))) {
      return socket.getLocalPort();
    }
  }
}
