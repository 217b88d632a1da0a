// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Observes the authority nodes of a lab with an API server from their hosts. Thread-safe. */
public final class LabAuthorities {
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  private final Lab lab;
  private final Map<String, Claim> claims = new HashMap<>();

  /** The file with which a node marks itself as active, and the process that wrote it. */
  private record Claim(Instant written, Optional<ProcessHandle> writer) {}

  public LabAuthorities(Lab lab) {
    this.lab = lab;
  }

  /** Returns the nodes whose running process considers itself the active authority. */
  public synchronized List<String> active() {
    return lab.topology().nodeNames().stream().filter(this::isActive).toList();
  }

  private boolean isActive(String node) {
    Instant written;
    try {
      written = Files.getLastModifiedTime(lab.paths().data(node).resolve("active")).toInstant();
    } catch (IOException _) {
      return false;
    }
    var claim = claims.get(node);
    if (claim == null || !claim.written().equals(written)) {
      // A killed process leaves its file behind.
      var writer =
          lab.process(node).pid().stream()
              .boxed()
              .flatMap(pid -> ProcessHandle.of(pid).stream())
              .filter(jvm -> jvm.info().startInstant().filter(written::isAfter).isPresent())
              .findFirst();
      claim = new Claim(written, writer);
      claims.put(node, claim);
    }
    return claim.writer().filter(ProcessHandle::isAlive).isPresent();
  }

  /** Waits until one of the given nodes is active, and returns it. */
  public String awaitActive(List<String> nodes) {
    var found = new String[] {""};
    Await.require(
        TIMEOUT,
        "none of %s has become the active authority".formatted(nodes),
        () -> {
          found[0] = active().stream().filter(nodes::contains).findFirst().orElse("");
          return !found[0].isEmpty();
        });
    return found[0];
  }

  /** Waits until exactly the given nodes form the cluster, and returns the active one. */
  public String awaitCluster(List<String> nodes) {
    Await.require(
        TIMEOUT,
        "the authority nodes %s have not formed a cluster".formatted(nodes),
        () -> isCluster(nodes));
    return awaitActive(nodes);
  }

  private boolean isCluster(List<String> nodes) {
    Await.sleep(Duration.ofMillis(400)); // A status costs the nodes more than most conditions.
    var statuses = nodes.stream().flatMap(node -> Stream.ofNullable(lab.status(node))).toList();
    var addresses = statuses.stream().map(NodeStatusReply::fabricAddress).sorted().toList();
    return statuses.size() == nodes.size()
        && statuses.stream().allMatch(status -> status.members().equals(addresses));
  }

  /**
   * Returns the addresses of the members of a node's cluster, or nothing if it does not respond.
   */
  public List<String> members(String node) {
    var status = lab.status(node);
    return status == null ? List.of() : status.members();
  }
}
