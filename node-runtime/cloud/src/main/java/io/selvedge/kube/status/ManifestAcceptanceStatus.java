// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.LastGoodManifestObjects;
import io.selvedge.intent.ManifestError;
import io.selvedge.intent.RestrictionsFromInvalidManifest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The extent to which a Kubernetes object that has errors is in effect. */
enum ManifestAcceptanceStatus {
  PARTLY_ACCEPTED("PartlyAccepted", "The rest of the object is in effect."),
  ISOLATED(
      "PartlyAccepted",
      "The label that denies cloud access is in effect. Otherwise, the last valid version"
          + " remains in effect."),
  LAST_GOOD("Rejected", "The last valid version remains in effect."),
  SUBSTITUTED(
      "Rejected",
      "The policy allows nothing, and denies all traffic of its pods in the directions that it"
          + " restricts."),
  NOT_APPLIED("Rejected", "This version is not in effect."),
  NO_EFFECT("Rejected", "The object has no effect.");

  private final String reason;
  private final String description;

  ManifestAcceptanceStatus(String reason, String description) {
    this.reason = reason;
    this.description = description;
  }

  /** Returns the reason for the Accepted condition and for Events. */
  String reason() {
    return reason;
  }

  /** Returns a sentence that describes which version of the object is in effect. */
  String description() {
    return description;
  }

  /**
   * Returns the outcome for each object that has an error, by the object's location.
   *
   * @param good the objects that are in effect
   */
  static Map<String, ManifestAcceptanceStatus> of(
      IntentSourceReadResult.Snapshot declared,
      List<ManifestError> errors,
      LastGoodManifestObjects good) {
    var outcomes = new HashMap<String, ManifestAcceptanceStatus>();
    for (var rejection : declared.rejections()) {
      var outcome = ofRejected(rejection.key(), rejection.restriction(), good);
      if (rejection.error().isWarning()) {
        // A warning must not replace the outcome of an error in the same object.
        outcomes.putIfAbsent(rejection.error().file(), outcome);
      } else {
        outcomes.put(rejection.error().file(), outcome);
      }
    }
    if (errors.isEmpty()) {
      return outcomes;
    }
    var locations = errors.stream().map(ManifestError::file).collect(Collectors.toSet());
    for (DeclaredManifestObject object : declared.declarations()) {
      if (locations.contains(object.location().file())) {
        outcomes.put(
            object.location().file(),
            good.containsSame(object)
                ? PARTLY_ACCEPTED
                : ofRejected(object.key(), RestrictionsFromInvalidManifest.of(object), good));
      }
    }
    return outcomes;
  }

  private static ManifestAcceptanceStatus ofRejected(
      String key,
      @Nullable RestrictionsFromInvalidManifest restriction,
      LastGoodManifestObjects good) {
    var effective = good.objects().get(key);
    if (effective == null) {
      return NO_EFFECT;
    }
    if (effective instanceof DeclaredManifestObject.OfPolicy policy && policy.isSubstitute()) {
      return SUBSTITUTED;
    }
    return switch (restriction) {
      case RestrictionsFromInvalidManifest.ReducedMembers _ -> PARTLY_ACCEPTED;
      case RestrictionsFromInvalidManifest.NodeLabels labels when labels.cloudDenied() -> ISOLATED;
      case null, default -> LAST_GOOD;
    };
  }
}
