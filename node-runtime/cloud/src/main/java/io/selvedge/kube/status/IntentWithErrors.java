// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import io.selvedge.actors.authority.IntentToCommandsTranslator;
import io.selvedge.actors.node.NodeEntity;
import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.DeclaredManifestObject.OfCommunity;
import io.selvedge.intent.DeclaredManifestObject.OfNode;
import io.selvedge.intent.IntentAssembler;
import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.IntentSourceReadResult.Rejection;
import io.selvedge.intent.ManifestError;
import io.selvedge.model.Intent;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.PolicyIntent;
import io.selvedge.model.Problem;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The desired state read from a Kubernetes cluster, together with the errors found in it. Services
 * and EndpointSlices, and the objects for network policies, are excluded, because they change
 * constantly and no status is written for them.
 *
 * @param declarations the objects that were parsed successfully, for each kind and by title
 * @param rejections the objects, or parts of objects, that failed to parse
 * @param outcomes the extent to which each object with errors is in effect, by location
 * @param intent the assembled intent; null while there is no valid intent
 */
record IntentWithErrors(
    List<PersistentSortedMap<String, DeclaredManifestObject>> declarations,
    Set<Rejection> rejections,
    List<ManifestError> errors,
    Map<String, ManifestAcceptanceStatus> outcomes,
    @Nullable Intent intent) {
  /** The location of a rejection that names no object, and thus concerns the Fabric. */
  static final String AUTHORITY = "the authority";

  IntentWithErrors {
    declarations = List.copyOf(declarations);
    rejections = Set.copyOf(rejections);
    errors = List.copyOf(errors);
    outcomes = Map.copyOf(outcomes);
  }

  static IntentWithErrors of(IntentSourceReadResult.Snapshot declared, IntentLoadResult result) {
    var declarations = IntentObjectKind.topologyKinds().stream().map(declared::byTitle).toList();
    var rejections = Set.copyOf(declared.rejections());
    return switch (result) {
      case IntentLoadResult.Loaded(var intent, var errors, var good) -> {
        var all = new ArrayList<>(errors);
        if (!errors.isEmpty()) {
          all.addAll(inactiveMembers(declared, intent, errors));
        }
        yield new IntentWithErrors(
            declarations,
            rejections,
            all,
            ManifestAcceptanceStatus.of(declared, all, good),
            intent
                .withServices(new TreeMap<>())
                .withPolicies(
                    intent.policies().enabled() ? PolicyIntent.EMPTY : PolicyIntent.DISABLED));
      }
      case IntentLoadResult.Rejected(var errors) ->
          new IntentWithErrors(declarations, rejections, errors, Map.of(), null);
      case IntentLoadResult.Unreadable _ ->
          new IntentWithErrors(declarations, rejections, List.of(), Map.of(), null);
    };
  }

  /**
   * Returns an error for each Community member that is omitted because of a problem with its Node.
   * The assembly of the intent reports only the problem of the Node.
   */
  private static List<ManifestError> inactiveMembers(
      IntentSourceReadResult.Snapshot declared, Intent intent, List<ManifestError> errors) {
    var reported =
        errors.stream()
            .map(error -> List.of(error.file(), error.field()))
            .collect(Collectors.toSet());
    var allConnectors = intent.fabric().cluster() + "." + IntentAssembler.ANY_CONNECTOR;
    var inactive = new ArrayList<ManifestError>();
    for (var declaration : declared.ofKinds(List.of(IntentObjectKind.COMMUNITY))) {
      if (declaration instanceof OfCommunity(var name, _, var members, _, _, _)) {
        var community = intent.communities().get(name);
        for (var member : members) {
          var at = member.location();
          if (community != null
              && !community.members().contains(member.value())
              && !member.value().equals(allConnectors)
              && member.value().startsWith(intent.fabric().cluster() + ".")
              && !reported.contains(List.of(at.file(), at.field()))) {
            inactive.add(
                at.error(
                    "member %s is ignored, because its Node was rejected or deleted"
                        .formatted(member.value()),
                    "run 'selvedge doctor' for details"));
          }
        }
      }
    }
    return inactive;
  }

  /** Returns the keys of the objects whose change needs confirmation by a user. */
  Set<String> unconfirmedKeys() {
    return new IntentSourceReadResult.Snapshot(List.of(), List.copyOf(rejections))
        .unconfirmed().stream().map(Rejection::key).collect(Collectors.toSet());
  }

  /** Returns a copy that includes the problems that the authority's entities report. */
  IntentWithErrors withRejections(Collection<Problem> problems) {
    var all = new ArrayList<>(errors);
    var allOutcomes = new HashMap<>(outcomes);
    for (var problem : problems) {
      // A Node that has not joined is valid, and its Healthy condition reports the problem.
      if (problem.code().equals(IntentToCommandsTranslator.NEAR_LIMIT)) {
        all.add(error(problem).as(ManifestError.Category.WARNING));
      } else if (!problem.code().equals(NodeEntity.NOT_JOINED)) {
        var error = error(problem);
        all.add(error);
        if (!problem.code().equals(IntentToCommandsTranslator.IGNORED_MEMBER)) {
          allOutcomes.put(error.file(), ManifestAcceptanceStatus.NOT_APPLIED);
        }
      }
    }
    return new IntentWithErrors(declarations, rejections, all, allOutcomes, intent);
  }

  /**
   * Returns a copy that includes a warning for each of the given nodes. A warning does not change
   * which version of the Node is in effect.
   */
  IntentWithErrors withNodeWarnings(Collection<Problem> problems) {
    var all = new ArrayList<>(errors);
    problems.forEach(each -> all.add(error(each).as(ManifestError.Category.WARNING)));
    return new IntentWithErrors(declarations, rejections, all, outcomes, intent);
  }

  private static ManifestError error(Problem problem) {
    return new ManifestError(
        problem.subject().isEmpty() ? AUTHORITY : problem.subject(),
        0,
        0,
        "",
        problem.message(),
        problem.fix().isEmpty() ? "run 'selvedge status' for details" : problem.fix());
  }

  /**
   * Returns whether this intent was built from the current content of the object and not from an
   * earlier version. A Fabric whose own change needs confirmation is included, because the Fabric
   * must report the confirmation code.
   */
  boolean reflects(ObservedKubeObject object) {
    if (object.kind() == IntentObjectKind.FABRIC
        && unconfirmedKeys().contains(DeclaredManifestObject.key("Fabric", object.name()))) {
      return true;
    }
    return object.declared().declarations().stream().allMatch(this::contains)
        && rejections.containsAll(object.declared().rejections());
  }

  private boolean contains(DeclaredManifestObject object) {
    return declarations.stream().anyMatch(kind -> object.equals(kind.get(object.title())));
  }

  /** Returns whether the Community at a location has an error at one of its members. */
  boolean hasMemberError(String location, String member) {
    return declarations.stream()
        .flatMap(kind -> kind.values().stream())
        .flatMap(each ->
            each instanceof OfCommunity community && each.location().file().equals(location)
                ? community.members().stream()
                : Stream.empty())
        .anyMatch(each ->
            each.value().equals(member)
                && errors.stream()
                    .anyMatch(error ->
                        error.file().equals(location)
                            && error.field().equals(each.location().field())));
  }

  /**
   * Returns whether no status can differ from that for another version, as after most label
   * changes.
   */
  boolean isEquivalentTo(@Nullable IntentWithErrors other) {
    if (other == null || !summary().equals(other.summary())) {
      return false;
    }
    return IntStream.range(0, declarations.size())
        .allMatch(kind -> {
          var now = declarations.get(kind);
          var before = other.declarations.get(kind);
          return now.changedKeys(before).stream()
              .allMatch(key -> isRelabelled(before.get(key), now.get(key)));
        });
  }

  private List<Object> summary() {
    return intent == null
        ? List.of(this)
        : List.of(
            rejections,
            errors,
            outcomes,
            intent.fabric(),
            intent.nodes(),
            intent.communities(),
            intent.clusterSet());
  }

  /** Returns whether two versions of a Node differ only in labels that its status does not show. */
  static boolean isRelabelled(
      @Nullable DeclaredManifestObject before, @Nullable DeclaredManifestObject now) {
    return before instanceof OfNode one
        && now instanceof OfNode other
        && one.settings().equals(other.settings())
        && one.readinessUnknown() == other.readinessUnknown();
  }
}
