// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.failover;

import io.selvedge.actors.sharding.Place;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Controls a {@link CloudMain} child process, which the test can kill, freeze and restart.
 */
final class CloudProcess implements AutoCloseable {
    private static final Word.State NOTHING_YET = new Word.State(new TreeSet<>(), false);

    /**
     * The directory for the standard error output of the processes.
     */
    private static final Path LOGS = Path.of("target", "failover");

    private final Place place;
    private final String journal;
    private final Path password;
    private final FailoverLedger ledger;
    private Process process;
    private volatile Word.State state = NOTHING_YET;

    CloudProcess(Place place, String journal, Path password, FailoverLedger ledger)
            throws IOException {
        this.place = place;
        this.journal = journal;
        this.password = password;
        this.ledger = ledger;
        this.process = fork();
    }

    String name() {
        return place.address().toString();
    }

    /**
     * Returns the members that were Up and reachable in this node's latest state message.
     */
    SortedSet<String> up() {
        return state.up();
    }

    boolean ownsTheCluster() {
        return state.owner();
    }

    /**
     * Kills the process and removes the reply times of its clients from the ledger.
     */
    void kill() {
        process.destroyForcibly().onExit().join();
        ledger.ended(name());
    }

    /**
     * Starts the process again after a kill, and starts its load clients.
     */
    void restart() throws IOException {
        process = fork();
        order(CloudMain.Order.LOAD);
    }

    void freeze() throws IOException {
        signal("STOP");
    }

    void thaw() throws IOException {
        signal("CONT");
    }

    void order(CloudMain.Order order) throws IOException {
        var line = (order + "\n").getBytes(StandardCharsets.UTF_8);
        process.getOutputStream().write(line);
        process.getOutputStream().flush();
    }

    @Override
    public void close() {
        kill();
    }

    private Process fork() throws IOException {
        state = NOTHING_YET;
        var folder = password.resolveSibling(name());
        var command =
                new ArrayList<>(
                        List.of(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-XX:+UseSerialGC",
                                "-XX:TieredStopAtLevel=1",
                                "-Xmx192m",
                                "--sun-misc-unsafe-memory-access=allow",
                                "-cp",
                                System.getProperty("java.class.path"),
                                CloudMain.class.getName(),
                                folder.toString(),
                                name(),
                                Integer.toString(place.port()),
                                journal,
                                password.toString()));
        place.all().forEach(address -> command.add(address.toString()));
        var log = Files.createDirectories(LOGS).resolve(name() + ".log");
        var started =
                new ProcessBuilder(command)
                        .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()))
                        .start();
        Thread.ofVirtual().name("output of " + name()).start(() -> listen(started));
        return started;
    }

    private void listen(Process speaker) {
        try (var words = speaker.inputReader(StandardCharsets.UTF_8)) {
            for (var line = words.readLine(); line != null; line = words.readLine()) {
                Word.parse(line).ifPresent(this::receive);
            }
        } catch (IOException killed) {
            // The output ends when the process is killed.
        }
    }

    private void receive(Word word) {
        if (word instanceof Word.State now) {
            state = now;
        } else {
            ledger.enter(name(), word);
        }
    }

    private void signal(String name) throws IOException {
        var pid = Long.toString(process.pid());
        try {
            int status = new ProcessBuilder("kill", "-" + name, pid).inheritIO().start().waitFor();
            if (status != 0) {
                throw new IOException("kill -" + name + " " + pid + " exited with status " + status);
            }
        } catch (InterruptedException ended) {
            throw new UncheckedIOException(new IOException(ended));
        }
    }
}
