// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.disk.AtomicFile;
import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.IntentAssembler;
import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.LastGoodManifestObjects;
import io.selvedge.intent.SortedManifestObjectList;
import io.selvedge.model.InvertedIndex;
import io.selvedge.model.PolicyIntent;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds the fabric's desired state from changing manifests. An invalid object is replaced with its
 * last valid version, which is stored on disk and survives restarts. Host names are resolved again
 * on every update.
 *
 * <p>If nothing is stored yet, an invalid object has no fallback, and omitting it could remove a
 * working node. In that case, no desired state is accepted while the Fabric, a Node or a Community
 * is rejected as a whole.
 *
 * <p>Not thread-safe. Calls block on DNS and disk access.
 */
public final class EffectiveIntentBuilder {
  private static final Logger LOG = LoggerFactory.getLogger(EffectiveIntentBuilder.class);

  /** The key that represents the objects whose keys were lost with them. */
  private static final String LOST_OBJECTS = "lost objects";

  private final LastGoodManifestsFile file;
  private final HostnameResolver resolver;
  private final IntentHash hash = new IntentHash();
  private final IntentAssembler.Cache memory = new IntentAssembler.Cache();
  private final InvertedIndex<String, DeclaredManifestObject> declaredHosts =
      new InvertedIndex<>(node -> node.hosts().toList());
  private final InvertedIndex<String, DeclaredManifestObject> acceptedHosts =
      new InvertedIndex<>(node -> node.hosts().toList());
  private volatile LastGoodManifestObjects lastGood;

  /** The error in the stored policies, until it is recorded in the damage marker. */
  private @Nullable String unrecordedDamage;

  /**
   * Creates the effective intent from the stored state.
   *
   * @param file the file that stores the last good objects
   */
  public EffectiveIntentBuilder(Path file, HostnameResolver resolver) {
    this.file = new LastGoodManifestsFile(file);
    this.resolver = resolver;
    var content = this.file.read();
    this.lastGood = content.objects();
    this.unrecordedDamage = content.damage();
    if (unrecordedDamage != null) {
      LOG.error("{}; its intact lines remain in effect", unrecordedDamage);
    }
  }

  /** Returns whether the stored policies, Namespaces or Pods are damaged and not yet replaced. */
  public boolean hasDamagedFile() {
    return unrecordedDamage != null;
  }

  /** Returns whether stored objects may have been lost, and no operator has accepted that. */
  private boolean mayHaveLostObjects() {
    return hasDamagedFile() || Files.exists(file.damageMarker());
  }

  /** Returns the problem to report while stored objects may have been lost. */
  public Optional<String> damageReport() {
    return mayHaveLostObjects()
        ? Optional.of(
            ("the stored copy of the network policies was damaged, so published policies remain in"
                    + " effect even if the desired state lacks them; check that no policy is"
                    + " missing, and then delete %s")
                .formatted(file.damageMarker()))
        : Optional.empty();
  }

  /**
   * Returns the keys of the objects whose published state must not change without confirmation.
   * After damage, the result is never empty, and it includes each policy that is in effect only in
   * its stored version, because that version may be outdated.
   *
   * @param declared the objects of the last successful {@link #update}
   */
  public Set<String> unconfirmedKeys(IntentSourceReadResult.Snapshot declared) {
    var keys = new HashSet<String>();
    if (mayHaveLostObjects()) {
      keys.add(LOST_OBJECTS);
      for (var object : accepted()) {
        if (object instanceof DeclaredManifestObject.OfPolicy policy && !policy.isSubstitute()) {
          keys.add(policy.key());
        }
      }
      declared.declarations().forEach(each -> keys.remove(each.key()));
    }
    declared.unconfirmed().stream()
        .filter(rejection -> rejection.restriction() == null)
        .forEach(rejection -> keys.add(rejection.key()));
    return keys;
  }

  /** Returns the {@link IntentHash} of the given accepted objects. */
  public String id(LastGoodManifestObjects good) {
    return hash.update(good);
  }

  /** Returns the objects that are accepted and stored. Any thread may call this method. */
  public List<DeclaredManifestObject> accepted() {
    return lastGood.objects().values().stream().toList();
  }

  /** Returns the {@link #accepted} objects by their keys. */
  public LastGoodManifestObjects lastGood() {
    return lastGood;
  }

  /** Returns the {@link #accepted} objects of some kinds, without visiting the others. */
  public List<DeclaredManifestObject> acceptedOfKinds(List<IntentObjectKind> kinds) {
    return lastGood.ofKinds(kinds);
  }

  /**
   * Returns the intent built from the stored last good objects, for callers that cannot read the
   * source. Its network policies are unknown unless they and their pods were stored intact.
   */
  public IntentLoadResult stored(String source) {
    var result = preview(source, new IntentSourceReadResult.Snapshot(accepted(), List.of()));
    if (result instanceof IntentLoadResult.Loaded(var intent, var errors, var good)) {
      var policies = intent.policies();
      boolean isIncomplete =
          policies.listsAllPods()
              && (policies.podsByNode().isEmpty()
                  || policies.namespaces().isEmpty()
                  || policies.policies().isEmpty());
      if (policies.enabled() && (isIncomplete || !file.hasPolicies() || mayHaveLostObjects())) {
        return new IntentLoadResult.Loaded(intent.withPolicies(PolicyIntent.UNKNOWN), errors, good);
      }
    }
    return result;
  }

  /**
   * Assembles the intent from the given declarations and stores the accepted objects.
   *
   * @param source the name that errors use for the source when no single location is at fault
   * @throws IOException if the accepted objects cannot be stored, in which case the change must not
   *     be applied
   */
  public IntentLoadResult update(String source, IntentSourceReadResult.Snapshot declared)
      throws IOException {
    var result = preview(source, declared);
    if (result instanceof IntentLoadResult.Loaded(_, _, var good)) {
      if (unrecordedDamage != null) {
        AtomicFile.writeSecret(file.damageMarker(), unrecordedDamage + "\n");
        unrecordedDamage = null;
      }
      file.write(good);
      // Assign even if equal: the new value shares objects with the declarations, so the old
      // one can be garbage-collected.
      lastGood = good;
    }
    return result;
  }

  /** Assembles the intent like {@link #update}, but stores nothing. */
  public IntentLoadResult preview(String source, IntentSourceReadResult declared) {
    return switch (declared) {
      case IntentSourceReadResult.Unreadable(var reason) -> new IntentLoadResult.Unreadable(reason);
      case IntentSourceReadResult.Snapshot whole -> assemble(source, whole);
    };
  }

  /**
   * Resolves the host names and assembles the desired state from the given objects alone. Invalid
   * objects do not fall back to an earlier valid version.
   */
  public static IntentLoadResult assembleWithoutFallback(
      String source, IntentSourceReadResult.Snapshot declared, HostnameResolver resolver) {
    var hosts = declared.declarations().stream().flatMap(DeclaredManifestObject::hosts).toList();
    var addresses = resolver.resolveAll(hosts, new TreeMap<>());
    return IntentAssembler.assemble(
        source, declared, LastGoodManifestObjects.EMPTY.with(addresses));
  }

  private IntentLoadResult assemble(String source, IntentSourceReadResult.Snapshot declared) {
    var hosts = new TreeSet<>(acceptedHosts.terms(lastGood.ofKind(IntentObjectKind.NODE)));
    var others = new ArrayList<>(lastGood.ofKinds(List.of(IntentObjectKind.FABRIC)));
    if (declared.declarations() instanceof SortedManifestObjectList) {
      hosts.addAll(declaredHosts.terms(declared.byTitle(IntentObjectKind.NODE)));
      others.addAll(declared.ofKinds(List.of(IntentObjectKind.FABRIC)));
    } else {
      others.addAll(declared.declarations());
    }
    others.stream().flatMap(DeclaredManifestObject::hosts).forEach(hosts::add);
    var now = lastGood.with(resolver.resolveAll(hosts, lastGood.hosts()));
    var result = IntentAssembler.assemble(source, declared, now, memory);
    boolean isUnsafe =
        !lastGood.objects().containsKey(DeclaredManifestObject.key("Fabric", ""))
            && dropsObject(source, declared.essential(), now);
    return isUnsafe ? result.strict() : result;
  }

  /**
   * Returns whether a whole object would be omitted from the intent. A partly accepted object is
   * not omitted.
   */
  private static boolean dropsObject(
      String source, IntentSourceReadResult.Snapshot declared, LastGoodManifestObjects last) {
    return !(IntentAssembler.assemble(source, declared, last)
            instanceof IntentLoadResult.Loaded(_, _, var good))
        || declared.rejections().stream()
            .anyMatch(rejection -> !good.objects().containsKey(rejection.key()))
        || declared.declarations().stream()
            .filter(each -> !(each instanceof DeclaredManifestObject.OfLab))
            .anyMatch(each -> !good.containsSame(each));
  }
}
