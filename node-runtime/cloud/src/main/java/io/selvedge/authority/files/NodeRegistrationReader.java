// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.files;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.intent.directory.DirectorySnapshot;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.PersistentSortedSet;
import io.selvedge.model.PrivilegeLevel;
import io.selvedge.model.Problem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Reads the files of a {@link NodeKeyRegistrationStore} repeatedly, and parses only those whose
 * content has changed. Successive results share their unchanged entries. Not thread-safe.
 */
final class NodeRegistrationReader {
  private final Path directory;
  private final Map<Object, byte[]> cache = new HashMap<>();
  private DirectorySnapshot.Complete files = DirectorySnapshot.Complete.EMPTY;
  private PersistentSortedMap<String, NodeKeys> byNode = PersistentSortedMap.empty();
  private PersistentSortedSet<String> revoked = PersistentSortedSet.empty();
  private PersistentSortedMap<String, PrivilegeLevel> approved = PersistentSortedMap.empty();
  private PersistentSortedMap<String, Problem> problemsByFile = PersistentSortedMap.empty();

  NodeRegistrationReader(Path directory) {
    this.directory = directory;
  }

  NodeKeyRegistrationStore.Snapshot read() {
    return switch (DirectorySnapshot.of(
        directory, NodeKeyRegistrationStore::isRegistration, cache)) {
      case DirectorySnapshot.Unreadable(var reason) ->
          new NodeKeyRegistrationStore.Snapshot(
              new TreeMap<>(), new TreeSet<>(), approved, List.of(Problem.error(reason)));
      case DirectorySnapshot.Complete whole -> read(whole);
    };
  }

  private NodeKeyRegistrationStore.Snapshot read(DirectorySnapshot.Complete whole) {
    var nextKeys = byNode;
    var nextRevoked = revoked;
    var nextProblems = problemsByFile;
    for (var file : whole.changedFiles(files)) {
      var registration = RegisteredNode.NONE;
      PrivilegeLevel level = null;
      boolean isRole = file.endsWith(NodeKeyRegistrationStore.ROLE_SUFFIX);
      Problem problem = null;
      try {
        if (isRole && whole.files().containsKey(file)) {
          level = PrivilegeLevel.valueOf(whole.text(file).strip());
        } else if (whole.files().containsKey(file)) {
          registration = RegisteredNode.parse(whole.text(file));
        }
      } catch (IOException | IllegalArgumentException invalid) {
        problem =
            Problem.error(
                "registration %s is invalid: %s".formatted(file, invalid.getMessage()),
                "register the node again");
      }
      var node = file.substring(0, file.lastIndexOf('.'));
      if (isRole) {
        approved = approved.with(node, level);
      } else {
        nextKeys = nextKeys.with(node, registration.validKeys());
        nextRevoked = nextRevoked.with(node, registration.isRevoked());
      }
      nextProblems = nextProblems.with(file, problem);
    }
    files = whole;
    byNode = nextKeys;
    revoked = nextRevoked;
    problemsByFile = nextProblems;
    var problems = new ArrayList<Problem>();
    for (var file : whole.tooLong()) {
      problems.add(
          Problem.error(
              "registration %s is too large to be a key file".formatted(file),
              "register the node again"));
    }
    problems.addAll(problemsByFile.values());
    return new NodeKeyRegistrationStore.Snapshot(byNode, revoked, approved, problems);
  }
}
