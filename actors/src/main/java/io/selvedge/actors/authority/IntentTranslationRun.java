// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.command.NodeCommand;
import io.selvedge.actors.command.NodeSpec;
import io.selvedge.actors.command.RemovalReason;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityCommand;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.MessageChunks;
import io.selvedge.actors.fabric.FabricInventorySnapshot;
import io.selvedge.actors.fabric.FabricState.Member;
import io.selvedge.actors.resource.ResourceCommand;
import io.selvedge.actors.resource.ResourceCommand.SetMembers;
import io.selvedge.model.Cidr;
import io.selvedge.model.CommunityNodeSelector;
import io.selvedge.model.Intent.CommunityIntent;
import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ServiceRecordSplitter;
import io.selvedge.wire.RecordCodec;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Translates a desired state into commands for the node, Community and service entities. A pass
 * examines only the objects that a change since the previous pass may affect, and those whose
 * commands were not acknowledged or caused a problem, and a slice of the {@link RoutingBacklog}. An
 * instance is used once.
 */
final class IntentTranslationRun {
  /** The size above which a Community is sent in sections, and only its changes are journaled. */
  private static final int MAX_MEMBERS_AT_ONCE = 256;

  /** The number of members that fit into the heap of an edge. */
  private static final int MAX_MEMBERS = 20_000;

  /** The room in a grant, which is one record, for the names of the node's Communities. */
  private static final int MAX_COMMUNITY_BYTES = 12_000;

  private final IntentSnapshot intent;
  private final List<Cidr> podPools;
  private final Set<String> revoked;
  private final FabricInventorySnapshot directory;
  private final IntentTranslationCache cache;
  private final AckedDesiredStateCache acked;
  private final PersistentSortedMap<String, SortedSet<String>> backbone;

  /** The text that precedes a node's name in the members of a Community. */
  private final String memberPrefix;

  private final List<CommandEnvelope> outgoing = new ArrayList<>();
  private final List<Problem> problems = new ArrayList<>();

  /** The names of some objects. */
  record ObjectNames(
      SortedSet<String> nodes, SortedSet<String> communities, SortedSet<String> services) {
    ObjectNames() {
      this(new TreeSet<>(), new TreeSet<>(), new TreeSet<>());
    }
  }

  IntentTranslationRun(
      IntentSnapshot intent,
      List<Cidr> podPools,
      Set<String> revoked,
      FabricInventorySnapshot directory,
      IntentTranslationCache cache,
      AckedDesiredStateCache acked) {
    this.intent = intent;
    this.podPools = podPools;
    this.revoked = revoked;
    this.directory = directory;
    this.cache = cache;
    this.acked = acked;
    this.backbone = cache.backbone(intent);
    this.memberPrefix = directory.cluster() + ".";
  }

  /**
   * Returns the commands that the entities have not acknowledged.
   *
   * @param memberships the records of the cluster set, by entity ID
   */
  IntentToCommandsTranslator.RoutedCommands routes(Map<String, Payload> memberships) {
    var backlog = acked.backlog();
    boolean isFirst = acked.routed().directory().equals(FabricInventorySnapshot.EMPTY);
    var affected = isFirst ? changedSinceGrants() : affectedSince(acked.routed());
    if (isFirst || backlog.needsRefill) {
      backlog.refill(affectedSince(AckedDesiredStateCache.LastRoutingInputs.NONE));
    }
    backlog.moveSliceTo(affected);
    // Communities come first, so that a removal does not wait for thousands of new grants.
    var communities = route(affected.communities(), this::routeCommunity);
    var pending =
        new ObjectNames(
            route(affected.nodes(), this::routeNode),
            communities,
            route(affected.services(), this::routeService));
    // A membership ends through a new version of its record, never through omission.
    memberships.forEach((name, payload) -> declare(EntityKind.MEMBERSHIP, name, payload));
    acked.onRouted(
        new AckedDesiredStateCache.LastRoutingInputs(intent, backbone, directory, pending));
    return new IntentToCommandsTranslator.RoutedCommands(outgoing, problems);
  }

  /** Returns the nodes and Communities whose permissions differ from the stored grants. */
  private ObjectNames changedSinceGrants() {
    var names = new ObjectNames();
    var grants = acked.backlog().grants;
    intent.keys().keySet().stream()
        .filter(name -> !grants.containsKey(name))
        .forEach(name -> names.nodes().add(name));
    grants.forEach((name, grant) -> {
      var node = intent.nodes().get(name);
      var changed = difference(grant.communities(), node == null ? Set.of() : communitiesOf(name));
      names.communities().addAll(changed);
      if (node == null
          || !changed.isEmpty()
          || !grant.access().equals(node.cloudAccess())
          || mayRequestAddresses(node)) {
        names.nodes().add(name);
      }
    });
    return names;
  }

  private static List<String> difference(Set<String> then, Set<String> now) {
    return Stream.concat(then.stream(), now.stream())
        .filter(name -> then.contains(name) != now.contains(name))
        .toList();
  }

  private ObjectNames affectedSince(AckedDesiredStateCache.LastRoutingInputs last) {
    var before = last.intent();
    var names =
        new ObjectNames(
            new TreeSet<>(last.pending().nodes()),
            new TreeSet<>(last.pending().communities()),
            new TreeSet<>(last.pending().services()));
    names.nodes().addAll(intent.nodes().changedKeys(before.nodes()));
    names.nodes().addAll(intent.keys().changedKeys(before.keys()));
    names.nodes().addAll(backbone.changedKeys(last.backbone()));
    names.services().addAll(intent.services().changedKeys(before.services()));
    for (var name : intent.communities().changedKeys(before.communities())) {
      names.communities().add(name);
      var then = ownMembers(before.communities().get(name));
      var now = ownMembers(intent.communities().get(name));
      names.nodes().addAll(difference(then, now));
    }
    for (var entity : directory.changedEntities(last.directory())) {
      if (entity.kind() == EntityKind.COMMUNITY) {
        names.communities().add(entity.id());
      } else if (entity.kind() == EntityKind.SERVICE) {
        names.services().add(entity.id());
      }
    }
    // Other objects refer to a node by its uid, and only while it is in the fabric.
    for (var node : directory.changedMembers(last.directory())) {
      names.nodes().add(node);
      names.nodes().addAll(backbonePeers(node));
      names.communities().addAll(communitiesOf(node));
      if (!before.services().isEmpty()) { // Otherwise all services are already included.
        names.services().addAll(cache.servicesByNode.keys(intent.services(), node));
      }
    }
    return names;
  }

  /** Routes some objects, and returns those that have caused a command or a problem. */
  private SortedSet<String> route(SortedSet<String> names, Consumer<String> routeOne) {
    var pending = new TreeSet<String>();
    for (var name : names) {
      int before = outgoing.size() + problems.size();
      routeOne.accept(name);
      if (outgoing.size() + problems.size() > before) {
        pending.add(name);
      }
    }
    return pending;
  }

  private void routeNode(String name) {
    var node = intent.nodes().get(name);
    var member = directory.members().get(name);
    if (node != null) {
      checkUid(name, node, member);
    }
    if (member == null) {
      return;
    }
    var entity =
        new EntityId(
            EntityKind.NODE, new RecordSubjectId(directory.cluster(), member.uid()).toString());
    if (node == null || !member.declared()) {
      var reason = revoked.contains(name) ? RemovalReason.REVOKED : RemovalReason.UNDECLARED;
      send(entity, new NodeCommand.Remove(directory.intentVersion(), reason));
      return;
    }
    if (acked.backlog().isPaused && mayRequestAddresses(node)) {
      acked.backlog().waiting.add(name);
      return;
    }
    int bytes = communitiesOf(name).stream().mapToInt(each -> each.length() + 3).sum();
    if (bytes > MAX_COMMUNITY_BYTES / 2
        && !isWithin(
            bytes,
            MAX_COMMUNITY_BYTES,
            Problem.error(
                    "the Communities of node %s have names of %d bytes, and the node is not updated above %d"
                        .formatted(name, bytes, MAX_COMMUNITY_BYTES),
                    "remove the node from spec.members or spec.nodeSelector of some Communities")
                .aboutNode(name))) {
      return; // The records of the Communities still remove the node from them.
    }
    var peers = new TreeSet<RecordSubjectId>();
    backbonePeers(name).stream()
        .flatMap(peer -> Stream.ofNullable(subject(peer)))
        .forEach(peers::add);
    var spec =
        new NodeSpec(node, member.revision(), intent.keys().get(name), communitiesOf(name), peers);
    send(entity, new NodeCommand.SetDesiredState(directory.intentVersion(), spec));
  }

  /** Returns whether a node needs anything from the Fabric entity that its stored grant lacks. */
  private boolean mayRequestAddresses(NodeIntent node) {
    var grant = acked.backlog().grants.get(node.name());
    return grant == null
        || !grant.roles().equals(node.roles())
        || !new NodeKeys(grant.recordKey(), grant.ikeKey()).equals(intent.keys().get(node.name()))
        || !(node.podCidrs().isEmpty()
            ? grant.podCidrs().stream().allMatch(cidr -> cidr.isWithin(podPools))
            : node.podCidrs().equals(grant.podCidrs()));
  }

  private void checkUid(String name, NodeIntent node, @Nullable Member member) {
    if (member == null) {
      problems.add(
          Problem.error(
                  "node %s has uid %s, which was already used under a different name"
                      .formatted(name, node.uid()),
                  "assign a unique uid")
              .aboutNode(name));
    } else if (!node.uid().isEmpty() && !node.uid().equals(member.uid())) {
      problems.add(
          Problem.error(
                  "node %s has uid %s in its manifest, but the fabric continues to use the existing uid %s for it"
                      .formatted(name, node.uid(), member.uid()),
                  "remove metadata.uid")
              .aboutNode(name));
    }
  }

  private void routeCommunity(String name) {
    var community = intent.communities().get(name);
    if (community == null) {
      remove(EntityKind.COMMUNITY, name);
      return;
    }
    var members = new TreeSet<RecordSubjectId>();
    for (var member : community.members()) {
      var subject =
          member.startsWith(memberPrefix) ? subject(member.substring(memberPrefix.length())) : null;
      if (subject == null) {
        problems.add(
            Problem.error(
                    "Community %s lists member %s, which is not in the fabric"
                        .formatted(name, member),
                    "add a Node with that name or remove the member")
                .withCode(IntentToCommandsTranslator.IGNORED_MEMBER)
                .withSubject("communities/" + CommunityNodeSelector.declaredName(name)));
      } else {
        members.add(subject);
      }
    }
    if (members.size() <= MAX_MEMBERS_AT_ONCE) {
      declare(EntityKind.COMMUNITY, name, new Community(name, members, community.keepConnected()));
      return;
    }
    var entity = new EntityId(EntityKind.COMMUNITY, name);
    boolean fits =
        isWithin(
            members.size(),
            MAX_MEMBERS,
            Problem.error(
                    "Community %s has %d members, and gains none while it has more than %d"
                        .formatted(name, members.size(), MAX_MEMBERS),
                    "reduce spec.members or spec.nodeSelector, or set spec.splitBy")
                .withSubject(entity.problemSubject()));
    var sections = members.stream().collect(Collectors.groupingBy(SetMembers::sectionOf));
    for (int i = 0; i < SetMembers.SECTIONS; i++) {
      var section = new TreeSet<>(sections.getOrDefault(i, List.of()));
      send(
          entity,
          new SetMembers(
              directory.intentVersion(),
              i,
              new Community(name, section, community.keepConnected()),
              fits));
    }
  }

  /** Reports the error above a limit, and as a warning from 80% of it. */
  private boolean isWithin(int used, int limit, Problem error) {
    if (used > limit) {
      problems.add(error);
    } else if (used > 0.8 * limit) {
      problems.add(
          error
              .withSeverity(Problem.Severity.WARNING)
              .withCode(IntentToCommandsTranslator.NEAR_LIMIT));
    }
    return used <= limit;
  }

  private void routeService(String name) {
    var service = intent.services().get(name);
    var spec = service == null ? null : cache.spec(name, service, this::subject);
    if (spec == null || ServiceRecordSplitter.scope(name, spec) == null) {
      remove(EntityKind.SERVICE, name);
    } else {
      declare(EntityKind.SERVICE, name, spec);
    }
  }

  private void declare(EntityKind kind, String name, Payload payload) {
    send(
        new EntityId(kind, name),
        new ResourceCommand.SetDesiredState(directory.intentVersion(), payload));
  }

  private void remove(EntityKind kind, String name) {
    if (directory.hasResource(kind, name)) {
      send(new EntityId(kind, name), new ResourceCommand.Remove(kind, directory.intentVersion()));
    }
  }

  private void send(EntityId entity, EntityCommand command) {
    if (!acked.needsSending(entity, command)) {
      return;
    }
    if (entity.kind() == EntityKind.COMMUNITY || size(command) <= MessageChunks.MAX_BYTES) {
      outgoing.add(new CommandEnvelope(entity, command));
    } else {
      var kind = entity.kind().name();
      problems.add(
          (entity.kind() == EntityKind.SERVICE
                  ? serviceTooLarge(entity.id())
                  : IntentToCommandsTranslator.tooLarge(
                      kind.charAt(0) + kind.substring(1).toLowerCase(Locale.ROOT), entity.id()))
              .withSubject(entity.problemSubject()));
    }
  }

  /** Returns the id of a node, or null if the node is not in the fabric. */
  private @Nullable RecordSubjectId subject(String node) {
    var member = directory.members().get(node);
    return member == null || !member.declared()
        ? null
        : new RecordSubjectId(directory.cluster(), member.uid());
  }

  private SortedSet<String> communitiesOf(String node) {
    return cache.communitiesByMember.keys(intent.communities(), memberPrefix + node);
  }

  private SortedSet<String> backbonePeers(String node) {
    return backbone.getOrDefault(node, Collections.emptySortedSet());
  }

  /** Returns the names of the nodes of this cluster that a Community lists. */
  private Set<String> ownMembers(@Nullable CommunityIntent community) {
    return community == null
        ? Set.of()
        : community.members().stream()
            .filter(member -> member.startsWith(memberPrefix))
            .map(member -> member.substring(memberPrefix.length()))
            .collect(Collectors.toSet());
  }

  /**
   * Estimates the size of a command in bytes. A service is measured by its binary encoding, because
   * its text form is long and there may be thousands of services.
   */
  private static int size(EntityCommand command) {
    return command instanceof ResourceCommand.SetDesiredState(_, var payload)
        ? 2 * RecordCodec.payload(payload).size()
        : MessageChunks.size(command.toString());
  }

  private static Problem serviceTooLarge(String part) {
    var service = ServiceRecordSplitter.serviceOf(part);
    int limit = MessageChunks.MAX_BYTES / 2;
    return service.equals(part)
        ? Problem.error(
            "Service %s was not updated because its selector, external addresses and source ranges exceed %d bytes"
                .formatted(service, limit),
            "remove some of them")
        : Problem.error(
            "an endpoint of Service %s was not updated because its list of target ports exceeds %d bytes"
                .formatted(service, limit),
            "use the same target ports on all endpoints, or split the Service");
  }
}
