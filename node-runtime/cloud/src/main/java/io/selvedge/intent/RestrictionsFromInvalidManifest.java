// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.intent.DeclaredManifestObject.OfCommunity;
import io.selvedge.intent.DeclaredManifestObject.OfNode;
import io.selvedge.model.CloudToEdgeAccessSettings;
import io.selvedge.model.CommunityNodeSelector;
import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.NodeRole;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The part of a rejected change that removes access. It is applied to the last valid version of the
 * object, so that an error elsewhere in the object cannot preserve the access.
 */
public sealed interface RestrictionsFromInvalidManifest {
  /** The labels that a rejected version of a Node does not replace: the roles and cloud access. */
  String RETAINED_LABELS = "node-role[.]kubernetes[.]io/.*|" + CloudToEdgeAccessSettings.LABEL;

  /**
   * The new version of a Community lists only these members.
   *
   * @param selection the new selection, or null if it is unreadable; a different earlier selection
   *     ends
   */
  record ReducedMembers(Set<String> listed, @Nullable CommunityNodeSelector selection)
      implements RestrictionsFromInvalidManifest {
    public ReducedMembers {
      listed = Set.copyOf(listed);
    }
  }

  /**
   * The labels of the new version of a Node.
   *
   * @param cloudDenied whether the labels isolate the node's pods from the cloud
   * @param relay whether the labels allow the node to relay traffic
   * @param readinessUnknown whether the Node's Ready condition is Unknown; it also applies, because
   *     it determines whether the node decides about its own endpoints
   * @param all the labels, or null if they are unreadable; all but the role labels apply, so that
   *     an edge cannot stay in a Community by making its Node invalid
   */
  record NodeLabels(
      boolean cloudDenied,
      boolean relay,
      boolean readinessUnknown,
      @Nullable Map<String, String> all)
      implements RestrictionsFromInvalidManifest {}

  /**
   * A Node was deleted, but retains its keys and addresses until a user confirms the deletion.
   * Meanwhile, the node is in no Community, is isolated from the cloud, and does not decide about
   * its own endpoints.
   */
  record NodeDeleted() implements RestrictionsFromInvalidManifest {}

  /**
   * A file has an error, but was read completely. A Community that the file no longer declares is
   * therefore deleted.
   */
  record FileFullyRead() implements RestrictionsFromInvalidManifest {}

  /** A policy is invalid. Its substitute applies if the policy has no valid earlier version. */
  record InvalidPolicy(DeclaredManifestObject.OfPolicy substitute)
      implements RestrictionsFromInvalidManifest {}

  /** Returns the restriction that a declaration implies, or null if its kind grants no access. */
  static @Nullable RestrictionsFromInvalidManifest of(DeclaredManifestObject declaration) {
    return switch (declaration) {
      case OfCommunity community ->
          new ReducedMembers(ValueWithLocation.values(community.members()), community.selection());
      case OfNode(var node, _, _, _, _, var readinessUnknown, var labels, _) ->
          new NodeLabels(
              node.cloudAccess().denied(),
              node.roles().contains(NodeRole.RELAY),
              readinessUnknown,
              labels);
      default -> null;
    };
  }

  /** Returns the declaration without the access that this restriction removes. */
  default DeclaredManifestObject applyTo(DeclaredManifestObject declaration) {
    return switch (this) {
      case ReducedMembers(var listed, var selection)
          when declaration instanceof OfCommunity community ->
          (selection == null || selection.equals(community.selection())
                  ? community
                  : community.withoutSelection())
              .withMembers(
                  community.members().stream()
                      .filter(member -> listed.contains(member.value()))
                      .toList());
      case NodeLabels labels when declaration instanceof OfNode node -> restrict(node, labels);
      case NodeDeleted _ when declaration instanceof OfNode node -> {
        var labels = new TreeMap<>(node.labels());
        labels.put(CommunityNodeSelector.DELETED, "");
        yield restrict(node, new NodeLabels(true, false, false, labels));
      }
      default -> declaration;
    };
  }

  private static OfNode restrict(OfNode declared, NodeLabels labels) {
    var node = declared.node();
    var roles = new TreeSet<>(node.roles());
    roles.removeIf(role -> role == NodeRole.RELAY && !labels.relay());
    var access = node.cloudAccess();
    var unknown = List.of(new TreeMap<>(Map.of("type", "Ready", "status", "Unknown")));
    var manifest =
        declared
            .manifest()
            .with(labels.readinessUnknown() ? unknown : null, "status", "conditions");
    var all = new TreeMap<>(declared.labels());
    if (labels.all() != null) {
      all.keySet().removeIf(key -> !key.matches(RETAINED_LABELS));
      labels
          .all()
          .forEach((key, value) ->
              all.compute(key, (_, old) -> key.matches(RETAINED_LABELS) ? old : value));
    }
    if (labels.cloudDenied()) {
      all.put(CloudToEdgeAccessSettings.LABEL, "false");
    }
    if (!labels.relay()) {
      all.remove(IntentAssembler.RELAY_LABEL);
    }
    return new OfNode(
        new NodeIntent(
            node.name(),
            node.uid(),
            roles,
            all.getOrDefault(NodeIntent.SITE, ""),
            all.getOrDefault(NodeIntent.ZONE, ""),
            all.getOrDefault(NodeIntent.REGION, ""),
            node.podCidrs(),
            node.publicAddresses(),
            node.blocks(),
            new CloudToEdgeAccessSettings(
                access.denied() || labels.cloudDenied(), access.addresses()),
            node.publicPort()),
        declared.location(),
        declared.podCidrs(),
        declared.publicHosts(),
        declared.cniMetadata(),
        labels.readinessUnknown(),
        Map.copyOf(all),
        all.equals(declared.labels()) ? manifest : manifest.with(all, "metadata", "labels"));
  }
}
