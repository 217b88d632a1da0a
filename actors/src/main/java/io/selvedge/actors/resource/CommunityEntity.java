// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.resource;

import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.publication.RecordBatchBuilder;
import io.selvedge.actors.resource.ResourceCommand.SetMembers;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.SignedRecordFilters;
import io.selvedge.replication.record.Signer;
import java.util.ArrayList;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * The entity of one Community. It publishes the members of the Community, which are the nodes that
 * may communicate with each other.
 */
public final class CommunityEntity extends AbstractResourceEntity {
  /** Keeps a record at a few datagram fragments. A larger Community has several records. */
  static final int MEMBERS_PER_RECORD = 100;

  public CommunityEntity(String cluster, String name, Signer signer) {
    super(EntityKind.COMMUNITY, cluster, name, signer);
  }

  @Override
  RecordBatchBuilder publication(ResourceState state) {
    var scope = new ReplicationScope.OfCommunity(name);
    var publication = new RecordBatchBuilder(state.published(), signer, cluster, scope);
    var members = new TreeSet<RecordSubjectId>();
    boolean keepConnected = false;
    if (state instanceof ResourceState.Active(_, Community desired, _)) {
      keepConnected = desired.keepConnected();
      members.addAll(desired.members());
    }
    // A member never moves to another record, because nodes could receive its removal first.
    var parts = new ArrayList<TreeSet<RecordSubjectId>>();
    while (state.published().payload(RecordType.COMMUNITY, subject(parts.size()))
        instanceof Community part) {
      parts.add(new TreeSet<>(part.members().stream().filter(members::remove).toList()));
    }
    if (!(state instanceof ResourceState.Active)) {
      // The empty records take effect even if they arrive before the roster that deletes
      // them.
      for (int i = 0; i < parts.size(); i++) {
        publication.publishUnlisted(subject(i), new Community(name, parts.get(i)));
      }
      return publication;
    }
    for (int i = 0; i == 0 || i < parts.size() || !members.isEmpty(); i++) {
      var part = i < parts.size() ? parts.get(i) : new TreeSet<RecordSubjectId>();
      while (part.size() < MEMBERS_PER_RECORD && !members.isEmpty()) {
        part.add(members.removeFirst());
      }
      publication.publish(subject(i), new Community(name, part, keepConnected));
    }
    return publication;
  }

  static ResourceEvent.MembersChanged changeOf(SetMembers command, ResourceState state) {
    var desired = command.community();
    var added = new TreeSet<>(desired.members());
    var removed = new ArrayList<RecordSubjectId>();
    for (var member : publishedMembers(state)) {
      if (SetMembers.sectionOf(member) == command.section() && !added.remove(member)) {
        removed.add(member);
      }
    }
    return new ResourceEvent.MembersChanged(
        command.intentVersion(),
        new Community(
            desired.name(), command.mayAdd() ? added : new TreeSet<>(), desired.keepConnected()),
        removed);
  }

  static Community after(ResourceEvent.MembersChanged change, ResourceState state) {
    var members = publishedMembers(state);
    change.removed().forEach(members::remove);
    members.addAll(change.added().members());
    return new Community(change.added().name(), members, change.added().keepConnected());
  }

  /** Reads the records, because only they are complete after the journal has been restored. */
  private static NavigableSet<RecordSubjectId> publishedMembers(ResourceState state) {
    var members = new TreeSet<RecordSubjectId>();
    SignedRecordFilters.payloads(state.published().all(), Community.class)
        .forEach(part -> members.addAll(part.members()));
    return members;
  }

  private RecordSubjectId subject(int part) {
    return new RecordSubjectId(
        cluster, new ReplicationScope.OfCommunity(name) + (part == 0 ? "" : ":" + part));
  }

  @Override
  String title() {
    return "Community " + name;
  }
}
