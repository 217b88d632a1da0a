// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.model.Cidr;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Describes the fabric that runs in a lab: its authority node, address ranges and enrolled nodes.
 * It is derived from the manifests during enrollment.
 *
 * @param authority the name of the cloud node that reads the manifests and signs the configuration
 *     for all nodes
 * @param protectedCidrs the cluster, service and fabric CIDRs; traffic to them must always be
 *     encrypted with ESP
 */
public record LabFabricDescription(
    String authority, List<Cidr> protectedCidrs, SortedMap<String, Member> members) {
  public LabFabricDescription {
    protectedCidrs = List.copyOf(protectedCidrs);
    members = Collections.unmodifiableSortedMap(new TreeMap<>(members));
  }

  /**
   * A node that is enrolled in the lab's fabric, with its roles, site, overlay (fabric) address and
   * Communities.
   */
  public record Member(
      String name,
      List<String> roles,
      String site,
      String fabricAddress,
      List<String> communities) {
    public Member {
      roles = List.copyOf(roles);
      communities = List.copyOf(communities);
    }

    public boolean isEdge() {
      return roles.contains("edge");
    }
  }

  public Member member(String name) {
    var member = members.get(name);
    if (member == null) {
      throw new LabException(
          ExitCode.NOT_FOUND,
          "node '%s' is not enrolled; enrolled nodes: %s".formatted(name, members.keySet()));
    }
    return member;
  }

  /** Returns a copy with the given member added, replacing any member of the same name. */
  LabFabricDescription with(Member member) {
    var all = new TreeMap<>(members);
    all.put(member.name(), member);
    return new LabFabricDescription(authority, protectedCidrs, all);
  }

  LabFabricDescription without(String name) {
    var remaining = new TreeMap<>(members);
    remaining.remove(name);
    return new LabFabricDescription(authority, protectedCidrs, remaining);
  }

  /**
   * Returns whether the pods of two nodes are allowed to communicate. Two different edge nodes must
   * share a Community; all other pairs are always allowed.
   */
  public boolean allows(String first, String second) {
    var a = member(first);
    var b = member(second);
    return first.equals(second)
        || !a.isEdge()
        || !b.isEdge()
        || !Collections.disjoint(a.communities(), b.communities());
  }

  void write(Path file) {
    var members = new LinkedHashMap<String, Object>();
    this.members.forEach((name, member) ->
        members.put(
            name,
            Map.of(
                "roles", member.roles(),
                "site", member.site(),
                "fabricAddress", member.fabricAddress(),
                "communities", member.communities())));
    var cidrs = protectedCidrs.stream().map(Cidr::toString).toList();
    try {
      Files.writeString(
          file,
          JSON.std.asString(Map.of("authority", authority, "guarded", cidrs, "members", members)));
    } catch (IOException e) {
      throw new LabException("failed to write " + file + ": " + e, e);
    }
  }

  /**
   * Reads only the name of the authority node from the lab's {@code fabric.json}. Skipping the
   * other fields shortens the startup of CLI commands. Returns empty if the file cannot be read.
   */
  static Optional<String> readAuthority(Path file) {
    try {
      return Optional.of(String.valueOf(JSON.std.mapFrom(Files.readString(file)).get("authority")));
    } catch (IOException unreadable) {
      return Optional.empty();
    }
  }

  static LabFabricDescription read(Path file) {
    try {
      var json = JSON.std.mapFrom(Files.readString(file));
      var members = new TreeMap<String, Member>();
      if (json.get("members") instanceof Map<?, ?> all) {
        all.forEach((name, value) -> {
          if (value instanceof Map<?, ?> one) {
            members.put(
                name.toString(),
                new Member(
                    name.toString(),
                    strings(one.get("roles")),
                    String.valueOf(one.get("site")),
                    String.valueOf(one.get("fabricAddress")),
                    strings(one.get("communities"))));
          }
        });
      }
      return new LabFabricDescription(
          String.valueOf(json.get("authority")),
          strings(json.get("guarded")).stream().map(Cidr::parse).toList(),
          members);
    } catch (IOException unreadable) {
      throw new LabException("failed to read " + file + ": " + unreadable, unreadable);
    }
  }

  private static List<String> strings(@org.jspecify.annotations.Nullable Object value) {
    return value instanceof List<?> list ? list.stream().map(String::valueOf).toList() : List.of();
  }
}
