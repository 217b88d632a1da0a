// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.apply.LocalAuthorityPaths;
import io.selvedge.apply.ManifestInputReader;
import io.selvedge.apply.ProposedManifestChange;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.YamlText;
import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.DeclaredManifestObject.OfCommunity;
import io.selvedge.intent.DeclaredManifestObject.OfNode;
import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.ValueWithLocation;
import io.selvedge.intent.directory.DirectorySnapshot;
import io.selvedge.intent.directory.ManifestChange;
import io.selvedge.intent.manifest.ManifestReader;
import io.selvedge.intent.manifest.NodeManifestParser;
import io.selvedge.model.Cidr;
import io.selvedge.model.Intent;
import io.selvedge.model.IpAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Computes the changes to manifest files that add an edge node to a fabric or remove it. The rest
 * of each file keeps its formatting. If a file cannot be edited in place, it is regenerated and
 * loses its comments.
 *
 * @param intent the desired state that was accepted from the files
 */
record EdgeManifestEditor(DirectorySnapshot.Complete files, Intent intent) {
  /** Loads the current manifests from the given location. */
  static EdgeManifestEditor of(LocalAuthorityPaths location) {
    var current = ProposedManifestChange.of(location, ManifestChange.NONE);
    if (current.before() instanceof DirectorySnapshot.Complete files
        && current.current() instanceof IntentLoadResult.Loaded(var intent, _, _)) {
      return new EdgeManifestEditor(files, intent);
    }
    throw new LabException(
        "failed to read the manifests of this lab; run 'selvedge validate' for details");
  }

  /** Returns the names of the Communities that a node is a member of. */
  List<String> communitiesOf(String node) {
    return intent.communities().values().stream()
        .filter(community -> community.members().contains(member(node)))
        .map(Intent.CommunityIntent::name)
        .toList();
  }

  /**
   * Returns the change that adds an edge node to the given Communities, and declares the node if it
   * is not declared yet.
   *
   * @param publicAddresses the public addresses of the node; empty if it is behind NAT
   */
  ManifestChange addEdge(
      String edge,
      String site,
      Collection<IpAddress> publicAddresses,
      SortedSet<String> communities) {
    var unknown = new TreeSet<>(communities);
    unknown.removeAll(intent.communities().keySet());
    if (!unknown.isEmpty()) {
      throw new LabException(
          ExitCode.NOT_FOUND,
          "Community %s not found; available Communities: %s"
              .formatted(
                  String.join(", ", unknown), String.join(", ", intent.communities().keySet())));
    }
    var change =
        edited(declared ->
            declared instanceof OfCommunity community && communities.contains(community.name())
                ? withMember(community, member(edge))
                : declared);
    if (intent.nodes().containsKey(edge)) {
      return change;
    }
    var metadata = new TreeMap<String, Object>();
    metadata.put("name", edge);
    var labels = new TreeMap<>(Map.of(NodeManifestParser.EDGE, ""));
    if (!site.isEmpty()) {
      labels.put("selvedge.io/site", site);
    }
    metadata.put("labels", labels);
    if (!publicAddresses.isEmpty()) {
      var addresses = publicAddresses.stream().map(IpAddress::toString).toList();
      metadata.put(
          "annotations", Map.of("fabedge.io/node-public-addresses", String.join(",", addresses)));
    }
    var pods = podCidrs().stream().map(Cidr::toString).toList();
    var node =
        Map.of(
            "apiVersion",
            "v1",
            "kind",
            "Node",
            "metadata",
            metadata,
            "spec",
            pods.isEmpty() ? Map.of() : Map.of("podCIDRs", pods));
    var put = new TreeMap<>(change.put());
    put.put(
        edge + ".yaml",
        ("---\n" + YamlText.of(new TreeMap<>(node))).getBytes(StandardCharsets.UTF_8));
    return new ManifestChange(put, change.removed());
  }

  /** Returns the change that removes a node's declaration and its Community memberships. */
  ManifestChange removeNode(String node) {
    return edited(declared ->
        switch (declared) {
          case OfNode(var declaredNode, _, _, _, _, _, _, _)
              when declaredNode.name().equals(node) ->
              null;
          case OfCommunity community -> withoutMember(community, member(node));
          default -> declared;
        });
  }

  private String member(String node) {
    return intent.fabric().cluster() + "." + node;
  }

  private static OfCommunity withMember(OfCommunity community, String member) {
    if (community.members().stream().anyMatch(one -> one.value().equals(member))) {
      return community;
    }
    var members = new ArrayList<>(community.members());
    members.add(new ValueWithLocation<>(member, community.location()));
    return community.withMembers(members);
  }

  private static OfCommunity withoutMember(OfCommunity community, String member) {
    var members = new ArrayList<>(community.members());
    members.removeIf(one -> one.value().equals(member));
    return community.withMembers(members);
  }

  /**
   * Returns the first unused pod CIDR for a new node, with the same prefix length as the existing
   * nodes. Returns an empty set if pod CIDRs are allocated from pools.
   */
  private SortedSet<Cidr> podCidrs() {
    if (!intent.fabric().podPools().isEmpty()) {
      return new TreeSet<>();
    }
    var cluster = intent.fabric().clusterCidrs().first();
    var taken =
        intent.nodes().values().stream()
            .flatMap(node -> node.podCidrs().stream())
            .filter(cluster::contains)
            .toList();
    int length =
        taken.stream()
            .mapToInt(Cidr::length)
            .max()
            .orElseThrow(() ->
                new LabException(
                    "cannot choose a pod CIDR size because no node has a pod CIDR in " + cluster));
    return LongStream.range(0, cluster.blocks(length))
        .mapToObj(number -> cluster.block(length, number))
        .filter(block -> taken.stream().noneMatch(block::overlaps))
        .findFirst()
        .map(block -> new TreeSet<>(List.of(block)))
        .orElseThrow(() ->
            new LabException(
                ("cluster CIDR %s has no free pod CIDR for another"
                        + " node; add another entry to the Fabric's"
                        + " clusterCIDRs")
                    .formatted(cluster)));
  }

  /**
   * Applies an edit to every declaration and returns the resulting file changes.
   *
   * @param edit returns the new declaration, or null to remove the declaration
   */
  private ManifestChange edited(
      Function<DeclaredManifestObject, @Nullable DeclaredManifestObject> edit) {
    var put = new TreeMap<String, byte[]>();
    var removed = new TreeSet<String>();
    for (var file : files.files().keySet()) {
      var text = ManifestInputReader.text(files, file);
      var read = ManifestReader.read(file, text);
      var desired = new ArrayList<DeclaredManifestObject>();
      for (var declared : read.declarations()) {
        var updated = edit.apply(declared);
        if (updated != null) {
          desired.add(updated);
        }
      }
      if (desired.equals(read.declarations())) {
        continue;
      }
      if (!read.rejections().isEmpty()) {
        throw new LabException(
            "a manifest file that must be edited contains an error; fix"
                + " this first: "
                + read.rejections().getFirst().error());
      }
      if (desired.isEmpty()) {
        removed.add(file);
      } else {
        var after = edited(text, read.declarations(), edit);
        boolean equivalent =
            contents(ManifestReader.read(file, after).declarations()).equals(contents(desired));
        put.put(file, equivalent ? after.getBytes(StandardCharsets.UTF_8) : text(desired));
      }
    }
    return new ManifestChange(put, removed);
  }

  /**
   * Edits the declarations of one file in place, from last to first, so that the source locations
   * of the remaining declarations stay valid.
   */
  private static String edited(
      String text,
      List<DeclaredManifestObject> declared,
      Function<DeclaredManifestObject, @Nullable DeclaredManifestObject> edit) {
    var after = text;
    for (var before : declared.reversed()) {
      var updated = edit.apply(before);
      if (updated == null) {
        after = withoutDocument(after, before.location().line());
      } else if (before instanceof OfCommunity oldCommunity
          && updated instanceof OfCommunity newCommunity) {
        after = members(after, oldCommunity, newCommunity);
      }
    }
    return after;
  }

  /** Returns the text without the YAML document that contains the given line. */
  private static String withoutDocument(String text, int line) {
    var rest = new StringBuilder();
    long first = 1;
    for (var document : text.split("(?m)^(?=---(\\s|$))", -1)) {
      long next = first + document.lines().count();
      rest.append(line >= first && line < next ? "" : document);
      first = next;
    }
    return rest.toString();
  }

  private static String members(String text, OfCommunity oldCommunity, OfCommunity newCommunity) {
    var list = new YamlListEditor(text);
    for (var member : oldCommunity.members().reversed()) {
      list = newCommunity.members().contains(member) ? list : list.without(member.location());
    }
    for (var member : newCommunity.members()) {
      if (!oldCommunity.members().contains(member) && !oldCommunity.members().isEmpty()) {
        list = list.with(member.value(), oldCommunity.members().getLast().location());
      }
    }
    return list.text();
  }

  private static List<Object> contents(List<DeclaredManifestObject> declarations) {
    return declarations.stream().<Object>map(each -> List.of(each.key(), each.content())).toList();
  }

  private static byte[] text(List<? extends DeclaredManifestObject> declarations) {
    return declarations.stream()
        .map(each -> "---\n" + YamlText.of(each.manifest().fields()))
        .collect(Collectors.joining())
        .getBytes(StandardCharsets.UTF_8);
  }
}
