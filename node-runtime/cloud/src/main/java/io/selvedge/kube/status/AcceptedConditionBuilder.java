// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.ManifestError;
import io.selvedge.kube.status.StatusCondition.Status;
import io.selvedge.model.TextFormatting;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Computes the Accepted condition of Kubernetes objects, which names the parts of an object that
 * are ignored and the parts that are in effect. Has no side effects.
 */
record AcceptedConditionBuilder(IntentWithErrors desired) {
  static final StatusCondition ACCEPTED =
      new StatusCondition(Status.TRUE, "Accepted", "the spec is valid and in effect");

  /** The kinds on which Selvedge writes a status. All other kinds only get Events. */
  static final Set<IntentObjectKind> KINDS_WITH_STATUS =
      Set.of(
          IntentObjectKind.FABRIC,
          IntentObjectKind.COMMUNITY,
          IntentObjectKind.CLUSTER,
          IntentObjectKind.NODE,
          IntentObjectKind.GLOBAL_SERVICE);

  /**
   * The maximum length of a message. It is below the limit for conditions, so that the message also
   * fits in an Event.
   */
  private static final int LENGTH_MAX = 1_000;

  /**
   * Returns the Accepted condition of an object that has a status. The Fabric also reports the
   * errors that belong to no existing object.
   *
   * @param locations the locations of all existing objects that have a status
   */
  StatusCondition of(ObservedKubeObject object, Set<String> locations) {
    return of(
        object,
        error ->
            error.file().equals(object.location())
                || (object.kind() == IntentObjectKind.FABRIC
                    && !locations.contains(error.file())
                    && kindWithoutStatus(error.file()) == null));
  }

  /**
   * Returns the Ready condition. For the Fabric, it disregards warnings and other objects, which
   * must not fail a release. It also disregards the warnings of a Community.
   */
  StatusCondition ready(ObservedKubeObject object) {
    return object.kind() == IntentObjectKind.FABRIC
        ? of(
            object,
            error ->
                !error.isWarning()
                    && List.of(object.location(), IntentWithErrors.AUTHORITY)
                        .contains(error.file()))
        : of(
            object,
            error ->
                error.file().equals(object.location())
                    && !(error.isWarning() && object.kind() == IntentObjectKind.COMMUNITY));
  }

  private StatusCondition of(ObservedKubeObject object, Predicate<ManifestError> relevant) {
    if ((object.kind() == IntentObjectKind.COMMUNITY || object.kind() == IntentObjectKind.CLUSTER)
        && object.declared().declarations().isEmpty()
        && object.declared().rejections().isEmpty()) {
      return new StatusCondition(
          Status.FALSE,
          "Terminating",
          "the %s is being deleted and has no effect".formatted(object.kind().kindName()));
    }
    var errors = desired.errors().stream().filter(relevant).toList();
    if (errors.isEmpty()) {
      return desired.intent() != null
          ? ACCEPTED
          : new StatusCondition(
              Status.UNKNOWN,
              "Pending",
              "the spec is valid, but is not applied until the errors of other"
                  + " objects are fixed; run 'selvedge doctor' for details");
    }
    return ofErrors(object.kind(), object.location(), errors);
  }

  /** Returns the Fabric's condition that shows whether any change needs confirmation. */
  StatusCondition confirmationRequired() {
    int count = desired.unconfirmedKeys().size();
    return count == 0
        ? new StatusCondition(Status.FALSE, "NothingToConfirm", "no change is blocked")
        : new StatusCondition(
            Status.TRUE,
            "ChangesBlocked",
            ("the deletion or change of %d objects needs confirmation; see the Accepted"
                    + " condition")
                .formatted(count));
  }

  /** Returns a condition for each object that has errors but no status, by location. */
  Map<String, StatusCondition> ofObjectsWithoutStatus() {
    var conditions = new TreeMap<String, StatusCondition>();
    desired.errors().stream()
        .collect(Collectors.groupingBy(ManifestError::file))
        .forEach((location, errors) -> {
          var kind = kindWithoutStatus(location);
          if (kind != null) {
            conditions.put(location, ofErrors(kind, location, errors));
          }
        });
    return conditions;
  }

  private static @Nullable IntentObjectKind kindWithoutStatus(String location) {
    return Stream.of(IntentObjectKind.values())
        .filter(kind -> !KINDS_WITH_STATUS.contains(kind))
        .filter(kind -> location.startsWith(kind.plural() + "/"))
        .findAny()
        .orElse(null);
  }

  private StatusCondition ofErrors(
      IntentObjectKind kind, String location, List<ManifestError> errors) {
    var outcome =
        desired.intent() == null
            ? ManifestAcceptanceStatus.NOT_APPLIED
            : desired.outcomes().getOrDefault(location, ManifestAcceptanceStatus.PARTLY_ACCEPTED);
    var text = TextFormatting.join("\n", errors, error -> message(error, location));
    if (errors.stream().anyMatch(e -> e.category() == ManifestError.Category.UNCONFIRMED)) {
      return new StatusCondition(Status.FALSE, "ConfirmationRequired", truncate(text));
    }
    if (!kind.isSupported()) {
      return new StatusCondition(Status.FALSE, "Unsupported", truncate(text));
    }
    if (kind.isPolicy() && desired.intent() != null && !desired.intent().policies().enabled()) {
      return new StatusCondition(Status.FALSE, "NotEnforced", truncate(text));
    }
    var effect = truncate(effect(kind, location, outcome), LENGTH_MAX / 4);
    return new StatusCondition(
        Status.FALSE,
        outcome.reason(),
        truncate(text, LENGTH_MAX - effect.length() - 1) + "\n" + effect);
  }

  private String effect(IntentObjectKind kind, String location, ManifestAcceptanceStatus outcome) {
    var intent = desired.intent();
    if (intent == null || outcome != ManifestAcceptanceStatus.PARTLY_ACCEPTED) {
      return outcome.description();
    }
    var community =
        kind == IntentObjectKind.COMMUNITY
            ? intent.communities().get(location.substring(location.indexOf('/') + 1))
            : null;
    if (community != null) {
      var members = new TreeSet<>(community.members());
      intent.clusterSet().communities().getOrDefault(community.name(), new TreeSet<>()).stream()
          .filter(member -> !member.startsWith(intent.fabric().cluster() + "."))
          .filter(member -> !desired.hasMemberError(location, member))
          .forEach(members::add);
      return members.isEmpty()
          ? "No member is in effect."
          : "These members are in effect: " + String.join(", ", members);
    }
    return outcome.description();
  }

  private static String message(ManifestError error, String location) {
    return (error.file().equals(location) ? error.withoutLocation() : error.toProblem()).toString();
  }

  /** Shortens a text to the maximum length of a condition's message. */
  static String truncate(String text) {
    return truncate(text, LENGTH_MAX);
  }

  private static String truncate(String text, int length) {
    return text.length() <= length ? text : text.substring(0, length - 3) + "...";
  }
}
