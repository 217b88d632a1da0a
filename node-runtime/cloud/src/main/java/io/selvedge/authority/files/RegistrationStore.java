// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.files;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.disk.AtomicFile;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.file.SecretFile;
import io.selvedge.intent.directory.DirectorySnapshot;
import io.selvedge.intent.directory.DirectoryWatcher;
import io.selvedge.model.Intent;
import io.selvedge.model.Intent.CommunityIntent;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Stores the registered keys of nodes in a directory, as one {@link RegisteredNode} per {@code
 * NAME.properties} file.
 *
 * <p>A missing or invalid file does not affect a node that already has a grant. A file that marks
 * the node's keys as revoked removes the node from the fabric.
 */
public record RegistrationStore(Path directory) {
    private static final String SUFFIX = ".properties";

    /**
     * A snapshot of all registrations.
     *
     * @param byNode the valid keys, by node name
     * @param revoked the nodes that have revoked keys and no valid keys
     */
    public record Snapshot(
            SortedMap<String, NodeKeys> byNode, SortedSet<String> revoked, List<String> problems) {
        public Snapshot {
            byNode = Collections.unmodifiableSortedMap(new TreeMap<>(byNode));
            revoked = Collections.unmodifiableSortedSet(new TreeSet<>(revoked));
            problems = List.copyOf(problems);
        }

        /**
         * Returns the intent without the revoked nodes. The authority treats these nodes as
         * deleted: it revokes their keys, and reserves their addresses until they register again.
         */
        public Intent withoutRevoked(Intent intent) {
            if (revoked.isEmpty()) {
                return intent;
            }
            var nodes = new TreeMap<>(intent.nodes());
            nodes.keySet().removeAll(revoked);
            var revokedMembers = new TreeSet<String>();
            revoked.forEach(node -> revokedMembers.add(intent.fabric().cluster() + "." + node));
            var communities = new TreeMap<>(intent.communities());
            communities.replaceAll((name, community) -> {
                var members = new TreeSet<>(community.members());
                members.removeAll(revokedMembers);
                return new CommunityIntent(name, members);
            });
            return new Intent(
                    intent.fabric(),
                    nodes,
                    communities,
                    intent.services(),
                    intent.clusterSet(),
                    intent.policies());
        }
    }

    public Snapshot read() {
        return switch (DirectorySnapshot.of(directory, RegistrationStore::isRegistration)) {
            case DirectorySnapshot.Unreadable(var reason) ->
                    new Snapshot(new TreeMap<>(), new TreeSet<>(), List.of(reason));
            case DirectorySnapshot.Complete whole -> read(whole);
        };
    }

    /** Returns whether the node has a registration file, even one that lists only revoked keys. */
    public boolean has(String node) {
        return Files.exists(file(node));
    }

    /** Returns the registration of a node, which is empty if the node was never registered. */
    public RegisteredNode of(String node) throws IOException {
        var file = file(node);
        if (!Files.exists(file)) {
            return RegisteredNode.NONE;
        }
        try {
            return RegisteredNode.parse(BoundedFileReader.text(file, SecretFile.MAX_KEY_BYTES));
        } catch (IllegalArgumentException invalid) {
            throw new IOException(
                    ("invalid registration file %s: %s; remove the file and register"
                                    + " the node again")
                            .formatted(file, invalid.getMessage()),
                    invalid);
        }
    }

    /**
     * Atomically registers keys for a node, replacing its previous keys. Fails if the keys were
     * revoked or a revocation is still pending.
     */
    public void register(String node, NodeKeys keys) throws IOException {
        var before = of(node);
        if (before.isRevocationPending()) {
            throw new IOException(
                    ("the revocation of the previous key of %s is still pending;"
                                    + " make sure that the authority is running, then run 'selvedge"
                                    + " revoke %s' again")
                            .formatted(node, node));
        }
        if (before.revoked().contains(keys.recordKey())) {
            throw new IOException(
                    ("key %.8s of %s was revoked; remove the directory that contains"
                                    + " it, and retry to generate new keys")
                            .formatted(keys.recordKey(), node));
        }
        put(node, new RegisteredNode(keys, before.revoked()));
    }

    /** Atomically replaces the registration file of a node. */
    public void put(String node, RegisteredNode registration) throws IOException {
        AtomicFile.write(file(node), registration.text());
    }

    /**
     * Watches the directory, and passes a snapshot to the listener initially and after every
     * change. The listener runs on the watcher's thread.
     */
    public DirectoryWatcher watch(Consumer<Snapshot> listener) {
        return DirectoryWatcher.start(
                directory, RegistrationStore::isRegistration, () -> listener.accept(read()));
    }

    private Path file(String node) {
        return directory.resolve(node + SUFFIX);
    }

    private static boolean isRegistration(String fileName) {
        return !fileName.startsWith(".") && fileName.endsWith(SUFFIX);
    }

    private static Snapshot read(DirectorySnapshot.Complete whole) {
        var byNode = new TreeMap<String, NodeKeys>();
        var revoked = new TreeSet<String>();
        var problems = new ArrayList<String>();
        whole.tooLong()
                .forEach(file ->
                        problems.add(
                                ("registration %s is too large to be a key file;"
                                                + " register the node again")
                                        .formatted(file)));
        for (String file : whole.files().keySet()) {
            var node = file.substring(0, file.length() - SUFFIX.length());
            try {
                var registration = RegisteredNode.parse(whole.text(file));
                var keys = registration.validKeys();
                if (keys != null) {
                    byNode.put(node, keys);
                } else if (registration.isRevoked()) {
                    revoked.add(node);
                }
            } catch (IOException | IllegalArgumentException invalid) {
                problems.add(
                        "registration %s is invalid: %s; register the node again"
                                .formatted(file, invalid.getMessage()));
            }
        }
        return new Snapshot(byNode, revoked, problems);
    }
}
