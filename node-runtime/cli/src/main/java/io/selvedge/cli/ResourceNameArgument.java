// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.apply.ObjectKindNames;
import io.selvedge.cli.support.CommandException;
import io.selvedge.model.DidYouMean;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The objects that an argument of {@code get} or {@code describe} refers to.
 *
 * @param kind the name of the kind, as in a manifest
 * @param namespace null for all namespaces, and for a kind without namespaces
 * @param name null for all objects; for a tunnel, one node or two nodes as {@code A:B}
 */
public record ResourceNameArgument(String kind, @Nullable String namespace, @Nullable String name) {
  /**
   * Parses {@code KIND[,KIND...] [NAME...]} or {@code KIND/NAME...}. A name may start with a
   * namespace and a slash.
   *
   * @param namespace the value of {@code --namespace}, or null
   * @throws CommandException if the arguments are invalid
   */
  public static List<ResourceNameArgument> parse(List<String> words, @Nullable String namespace) {
    var selectors = new ArrayList<ResourceNameArgument>();
    if (words.isEmpty() || words.getFirst().contains("/")) {
      for (var word : words) {
        var parts = word.split("/", 2);
        if (parts.length == 1) {
          throw CommandException.usage(
              "'%s' has no kind: write KIND/NAME, or KIND NAME".formatted(word));
        }
        selectors.add(of(kind(parts[0]), namespace, parts[1]));
      }
      return selectors;
    }
    for (var typed : words.getFirst().split(",", -1)) {
      var kind = kind(typed);
      if (words.size() == 1) {
        selectors.add(
            new ResourceNameArgument(
                kind, ObjectKindNames.isNamespaced(kind) ? namespace : null, null));
      }
      words.stream().skip(1).forEach(name -> selectors.add(of(kind, namespace, name)));
    }
    return selectors;
  }

  private static ResourceNameArgument of(String kind, @Nullable String namespace, String name) {
    var parts = name.split("/", 2);
    if (!ObjectKindNames.isNamespaced(kind)) {
      return new ResourceNameArgument(kind, null, name);
    }
    if (parts.length == 2 && namespace != null && !namespace.equals(parts[0])) {
      throw CommandException.usage(
          "%s is not in the namespace %s: give the namespace only once".formatted(name, namespace));
    }
    return new ResourceNameArgument(
        kind, parts.length == 2 ? parts[0] : namespace, parts[parts.length - 1]);
  }

  private static String kind(String typed) {
    // Like kubectl, accept an API group, as in communities.fabedge.io.
    var kind = ObjectKindNames.canonical(typed.split("\\.", 2)[0]);
    if (kind != null) {
      return kind;
    }
    var similar = DidYouMean.suggestions(typed.toLowerCase(Locale.ROOT), ObjectKindNames.all());
    throw CommandException.usage(
        "unknown kind '%s'; %s"
            .formatted(
                typed,
                similar.isEmpty()
                    ? "use nodes, sites, tunnels, communities, services, pods,"
                        + " networkpolicies, clusters or fabric"
                    : DidYouMean.question(similar.subList(0, 1))));
  }

  /** Returns whether this selector includes the object with the given kind and full name. */
  boolean matches(String otherKind, String fullName) {
    if (!kind.equals(otherKind)) {
      return false;
    }
    if (kind.equals(ObjectKindNames.TUNNEL) && name != null) {
      return List.of(fullName.split(":", -1)).containsAll(List.of(name.split(":", -1)));
    }
    // The name of a Community that another cluster shares has the form CLUSTER/NAME.
    if (!ObjectKindNames.isNamespaced(kind) && fullName.equals(name)) {
      return true;
    }
    return (namespace == null || fullName.startsWith(namespace + "/"))
        && (name == null || name.equals(fullName.substring(fullName.indexOf('/') + 1)));
  }

  /** Returns the error for a name that matches none of the given full names of this kind. */
  CommandException notFound(List<String> known) {
    var similar =
        DidYouMean.suggestions(
            Objects.toString(name, ""),
            known.stream()
                .map(each -> each.substring(each.indexOf('/') + 1))
                .filter(each -> !each.equals(name))
                .distinct()
                .toList());
    return CommandException.notFound(
        "%s '%s' not found%s; %s"
            .formatted(
                kind,
                name,
                namespace == null ? "" : " in the namespace " + namespace,
                similar.isEmpty()
                    ? "to list all, run: selvedge get " + ObjectKindNames.plural(kind)
                    : DidYouMean.question(similar)));
  }
}
