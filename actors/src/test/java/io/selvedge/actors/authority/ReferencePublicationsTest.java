// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.authority.AuthorityEvent.FabricCreated;
import io.selvedge.actors.authority.AuthorityEvent.Published;
import io.selvedge.model.Cidr;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.Payload.Roster;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.ReplicationScope;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Tests which slots the reference authority uses for rosters that have several slices. */
class ReferencePublicationsTest {
  private static final ReplicationScope LINE = new ReplicationScope.OfCommunity("line");
  private static final RecordSubjectId SUBJECT = subject("community:line");

  private final AuthorityStateBuilder builder =
      AuthorityStateBuilder.of(new AuthorityState.Empty());

  ReferencePublicationsTest() {
    builder.apply(new FabricCreated("beijing", 1, Cidr.parse("100.71.0.0/16")));
  }

  @Test
  void neverOverwritesCurrentMultiSliceRoster() {
    var first = subjects(rosters(1, 600));
    var second = subjects(rosters(2, 700));
    var third = subjects(rosters(3, 600));

    assertThat(first).hasSize(2);
    assertThat(second).hasSize(2).doesNotContainAnyElementsOf(first);
    assertThat(third).isEqualTo(first);
  }

  @Test
  void replacesSingleSliceRosterInPlace() {
    assertThat(subjects(rosters(1, 3))).isEqualTo(subjects(rosters(2, 4)));
  }

  @Test
  void keepsPreviousRosterWhenSliceCountChanges() {
    var small = subjects(rosters(1, 3));
    var large = subjects(rosters(2, 600));
    var again = subjects(rosters(3, 3));

    assertThat(large).doesNotContainAnyElementsOf(small);
    assertThat(again).hasSize(1).doesNotContainAnyElementsOf(large);
  }

  @Test
  void doesNotRepublishUnchangedRecords() {
    rosters(1, 600);
    var published = decide(1, 600);
    assertThat(published).isEmpty();
  }

  private List<Published> rosters(int change, int live) {
    var events = decide(change, live);
    var rosters = events.stream().filter(each -> each.payload() instanceof Roster).toList();
    assertThat(rosters)
        .extracting(each -> ((Roster) each.payload()).publication())
        .containsOnly((long) change);
    return rosters;
  }

  /**
   * Runs one decision that publishes a changed Community and retains {@code live} other records.
   */
  private List<Published> decide(int change, int live) {
    var publications = new ReferencePublications(builder, "beijing");
    var member = new TreeSet<>(List.of(subject("uid-" + change)));
    publications.publish(LINE, SUBJECT, new Community("line", member));
    for (int i = 0; i < live; i++) {
      publications.retain(LINE, new RecordType(9), subject("s" + i));
    }
    publications.publishRosters(List.of(LINE));
    return publications.events().stream()
        .filter(Published.class::isInstance)
        .map(Published.class::cast)
        .toList();
  }

  private static Set<RecordSubjectId> subjects(List<Published> rosters) {
    return rosters.stream().map(Published::subject).collect(Collectors.toSet());
  }

  private static RecordSubjectId subject(String uid) {
    return new RecordSubjectId("beijing", uid);
  }
}
