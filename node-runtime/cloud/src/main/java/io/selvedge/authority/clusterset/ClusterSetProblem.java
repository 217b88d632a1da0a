// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.clusterset;

import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.LastGoodManifestObjects;
import io.selvedge.intent.ManifestError;
import io.selvedge.intent.SourceLocation;
import io.selvedge.intent.ValueWithLocation;

/**
 * A part of a manifest that is not in effect because of the state of the cluster set.
 *
 * @param key the {@link DeclaredManifestObject#key} of the object
 * @param member the Community member that the problem concerns, or empty
 */
public record ClusterSetProblem(String key, String member, String problem, String fix) {
  static ClusterSetProblem of(String kind, String name, String problem, String fix) {
    return new ClusterSetProblem(DeclaredManifestObject.key(kind, name), "", problem, fix);
  }

  static ClusterSetProblem ofFabric(String problem, String fix) {
    return of("Fabric", "", problem, fix);
  }

  static ClusterSetProblem ofMember(String community, String member, String reason, String fix) {
    return new ClusterSetProblem(
        DeclaredManifestObject.key("Community", community),
        member,
        "Community member %s is ignored, because %s".formatted(member, reason),
        fix);
  }

  /** Returns the problem as a warning at the location of its object. */
  public ManifestError at(LastGoodManifestObjects accepted) {
    var object = accepted.objects().get(key);
    var location = object == null ? new SourceLocation(key, 0, 0, "") : object.location();
    if (object instanceof DeclaredManifestObject.OfCommunity community) {
      location =
          community.members().stream()
              .filter(each -> each.value().equals(member))
              .map(ValueWithLocation::location)
              .findFirst()
              .orElse(location);
    }
    return location.warning(problem, fix);
  }
}
