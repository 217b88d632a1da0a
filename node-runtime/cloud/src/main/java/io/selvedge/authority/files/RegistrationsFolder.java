// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.files;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.disk.AtomicFile;
import io.selvedge.file.BoundedFile;
import io.selvedge.file.SecretFile;
import io.selvedge.intent.directory.FolderSnapshot;
import io.selvedge.intent.directory.FolderWatch;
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
 * The keys that nodes were registered with: one {@code NAME.properties} a node, a {@link
 * RegisteredNode} each. A file that is missing or wrong takes nothing from a node that has its
 * grant; one that says that its keys are revoked takes all.
 */
public record RegistrationsFolder(Path folder) {
    private static final String SUFFIX = ".properties";

    /**
     * What was read.
     *
     * @param byNode the keys that count
     * @param revoked the nodes that had keys, and none that counts
     */
    public record Reading(
            SortedMap<String, NodeKeys> byNode, SortedSet<String> revoked, List<String> problems) {
        public Reading {
            byNode = Collections.unmodifiableSortedMap(new TreeMap<>(byNode));
            revoked = Collections.unmodifiableSortedSet(new TreeSet<>(revoked));
            problems = List.copyOf(problems);
        }

        /**
         * What is wanted while revoked nodes are out. To the authority they are gone: it revokes
         * their keys, and keeps their addresses for when they are registered again.
         */
        public Intent without(Intent intent) {
            if (revoked.isEmpty()) {
                return intent;
            }
            var nodes = new TreeMap<>(intent.nodes());
            nodes.keySet().removeAll(revoked);
            var gone = new TreeSet<String>();
            revoked.forEach(node -> gone.add(intent.fabric().cluster() + "." + node));
            var communities = new TreeMap<>(intent.communities());
            communities.replaceAll((name, community) -> {
                var members = new TreeSet<>(community.members());
                members.removeAll(gone);
                return new CommunityIntent(name, members);
            });
            return new Intent(intent.fabric(), nodes, communities, intent.services());
        }
    }

    public Reading read() {
        return switch (FolderSnapshot.of(folder, RegistrationsFolder::isRegistration)) {
            case FolderSnapshot.Unreadable(var reason) ->
                    new Reading(new TreeMap<>(), new TreeSet<>(), List.of(reason));
            case FolderSnapshot.Whole whole -> read(whole);
        };
    }

    /** Whether anything is said of a node, be it that its keys are revoked. */
    public boolean has(String node) {
        return Files.exists(file(node));
    }

    /** What a node is or was registered with. */
    public RegisteredNode of(String node) throws IOException {
        var file = file(node);
        if (!Files.exists(file)) {
            return RegisteredNode.NONE;
        }
        try {
            return RegisteredNode.parse(BoundedFile.text(file, SecretFile.KEY_MAX));
        } catch (IllegalArgumentException wrong) {
            throw new IOException(
                    "%s: %s; remove it, and register the node again"
                            .formatted(file, wrong.getMessage()),
                    wrong);
        }
    }

    /** Registers a node, in one step; what it was registered with before ends. */
    public void register(String node, NodeKeys keys) throws IOException {
        var before = of(node);
        if (before.isRevocationDue()) {
            throw new IOException(
                    "the authority has not said yet that the former key of %s is revoked: see that it runs, and do 'selvedge revoke %s' again"
                            .formatted(node, node));
        }
        if (before.revoked().contains(keys.recordKey())) {
            throw new IOException(
                    "the key %.8s of %s was revoked: remove the folder that it is in, and new ones are made"
                            .formatted(keys.recordKey(), node));
        }
        put(node, new RegisteredNode(keys, before.revoked()));
    }

    /** Replaces what is said of a node, in one step. */
    public void put(String node, RegisteredNode registration) throws IOException {
        AtomicFile.write(file(node), registration.text());
    }

    /** Tells what it reads, first and after each change, in the watch's thread. */
    public FolderWatch watch(Consumer<Reading> listener) {
        return FolderWatch.start(
                folder, RegistrationsFolder::isRegistration, () -> listener.accept(read()));
    }

    private Path file(String node) {
        return folder.resolve(node + SUFFIX);
    }

    private static boolean isRegistration(String fileName) {
        return !fileName.startsWith(".") && fileName.endsWith(SUFFIX);
    }

    private static Reading read(FolderSnapshot.Whole whole) {
        var byNode = new TreeMap<String, NodeKeys>();
        var revoked = new TreeSet<String>();
        var problems = new ArrayList<String>();
        whole.tooLong()
                .forEach(file ->
                        problems.add(
                                "registration %s is no file of keys; register the node again"
                                        .formatted(file)));
        for (String file : whole.files().keySet()) {
            var node = file.substring(0, file.length() - SUFFIX.length());
            try {
                var registration = RegisteredNode.parse(whole.text(file));
                var keys = registration.standing();
                if (keys != null) {
                    byNode.put(node, keys);
                } else if (registration.isRevoked()) {
                    revoked.add(node);
                }
            } catch (IOException | IllegalArgumentException wrong) {
                problems.add(
                        "registration %s: %s; register the node again"
                                .formatted(file, wrong.getMessage()));
            }
        }
        return new Reading(byNode, revoked, problems);
    }
}
