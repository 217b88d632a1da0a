// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.LastGoodManifestObjects;
import io.selvedge.intent.ManifestError;
import io.selvedge.intent.SourceLocation;
import io.selvedge.model.EnumNames;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * An object in the authority's manifests, with its acceptance status and the version that is in
 * effect.
 *
 * @param line the line of the object in its file, or 0 if the file no longer declares it
 * @param effective the version in effect, or null if no version of the object was accepted
 */
public record ManifestObjectStatus(
    String kind,
    String name,
    String file,
    int line,
    Acceptance acceptance,
    @Nullable DeclaredManifestObject effective) {
  /** Indicates whether the authority accepted the object as it is currently written. */
  public enum Acceptance {
    ACCEPTED,
    /** The object is in effect as it is currently written, but a part of it is ignored. */
    PARTLY_ACCEPTED,
    /** The object is currently invalid, and its last valid version stays in effect. */
    LAST_GOOD,
    REJECTED;

    @Override
    public String toString() {
      return EnumNames.kebab(this);
    }
  }

  /**
   * Returns the status of all objects, sorted by kind and name. If the source is Kubernetes, these
   * are the versions that the authority has last accepted, and they have no file.
   */
  public static List<ManifestObjectStatus> of(LocalAuthorityPaths location) {
    if (location.directories().cluster() != null) {
      return location.effectiveIntent().accepted().stream()
          .sorted(Comparator.comparing(DeclaredManifestObject::key))
          .map(ManifestObjectStatus::fromKubernetes)
          .toList();
    }
    var manifests = location.manifests();
    if (!(manifests.declared() instanceof IntentSourceReadResult.Snapshot whole)) {
      return List.of();
    }
    var result = location.preview(location.effectiveIntent(), manifests.name(), whole);
    var good =
        result instanceof IntentLoadResult.Loaded(_, _, var inEffect)
            ? inEffect
            : LastGoodManifestObjects.EMPTY;
    var objects = new TreeMap<String, ManifestObjectStatus>();
    good.objects()
        .forEach((key, kept) -> objects.put(key, fromLastGood(kept, kept.location().file())));
    for (var declared : whole.declarations()) {
      if (declared instanceof DeclaredManifestObject.OfLab) {
        continue;
      }
      var kept = good.objects().get(declared.key());
      boolean accepted = kept != null && kept.content().equals(declared.content());
      objects.merge(
          declared.key(),
          fromDeclaration(declared, accepted, kept),
          (one, other) -> one.acceptance() == Acceptance.ACCEPTED ? one : other);
    }
    for (var rejection : whole.rejections()) {
      var error = rejection.error();
      objects.computeIfPresent(
          rejection.key(), (_, object) -> object.line() == 0 ? object.at(error.line()) : object);
      if (!rejection.key().isEmpty()) {
        objects.computeIfAbsent(
            rejection.key(),
            key ->
                new ManifestObjectStatus(
                    kind(key), name(key), error.file(), error.line(), Acceptance.REJECTED, null));
      }
    }
    var partlyIgnored = new HashSet<String>();
    whole.rejections().forEach(rejection -> partlyIgnored.add(rejection.key()));
    whole.declarations().stream()
        .filter(declared -> hasError(declared, result.errors()))
        .forEach(declared -> partlyIgnored.add(declared.key()));
    for (var key : partlyIgnored) {
      objects.computeIfPresent(key, (_, object) -> object.withIgnoredPart());
    }
    return new ArrayList<>(objects.values());
  }

  /** Returns whether an error refers to the object as a whole, or to a member of a Community. */
  private static boolean hasError(DeclaredManifestObject declared, List<ManifestError> errors) {
    var locations = new HashSet<>(List.of(declared.location()));
    if (declared instanceof DeclaredManifestObject.OfCommunity community) {
      community.members().forEach(member -> locations.add(member.location()));
    }
    return errors.stream()
        .map(each -> new SourceLocation(each.file(), each.line(), each.column(), each.field()))
        .anyMatch(locations::contains);
  }

  private ManifestObjectStatus withIgnoredPart() {
    return acceptance == Acceptance.ACCEPTED
        ? new ManifestObjectStatus(kind, name, file, line, Acceptance.PARTLY_ACCEPTED, effective)
        : this;
  }

  private static ManifestObjectStatus fromKubernetes(DeclaredManifestObject stored) {
    var last = fromLastGood(stored, "");
    return last.acceptance() == Acceptance.REJECTED
        ? last
        : new ManifestObjectStatus(last.kind(), last.name(), "", 0, Acceptance.ACCEPTED, stored);
  }

  private static ManifestObjectStatus fromLastGood(DeclaredManifestObject last, String file) {
    return new ManifestObjectStatus(
        kind(last.title()),
        name(last.title()),
        file,
        0,
        last instanceof DeclaredManifestObject.OfPolicy policy && policy.isSubstitute()
            ? Acceptance.REJECTED
            : Acceptance.LAST_GOOD,
        last);
  }

  private static ManifestObjectStatus fromDeclaration(
      DeclaredManifestObject declared, boolean accepted, @Nullable DeclaredManifestObject last) {
    var location = declared.location();
    return new ManifestObjectStatus(
        kind(declared.title()),
        name(declared.title()),
        location.file(),
        location.line(),
        accepted ? Acceptance.ACCEPTED : last == null ? Acceptance.REJECTED : Acceptance.LAST_GOOD,
        accepted ? declared : last);
  }

  private ManifestObjectStatus at(int otherLine) {
    return new ManifestObjectStatus(kind, name, file, otherLine, acceptance, effective);
  }

  /** Returns the version in effect as manifest fields, or null if no version is in effect. */
  public @Nullable Map<String, Object> manifest() {
    return effective == null ? null : effective.manifest().fields();
  }

  private static String kind(String title) {
    int space = title.indexOf(' ');
    return space < 0 ? title : title.substring(0, space);
  }

  private static String name(String title) {
    int space = title.indexOf(' ');
    return space < 0 ? "" : title.substring(space + 1);
  }
}
