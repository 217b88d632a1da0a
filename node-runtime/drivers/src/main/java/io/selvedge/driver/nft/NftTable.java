// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.model.Digests;
import io.selvedge.model.TextFormatting;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The desired content of an nftables table, in nft(8) syntax. {@link Nftables} installs it.
 *
 * <p>Each rule gets a digest of its chain as a comment. That is how installed rules are recognized,
 * because the kernel stores compiled rules, and each version of nft(8) lists them differently.
 *
 * @param objects the sets, maps, counters and quotas, by name
 * @param elements the elements that replace those of a set, by the name of the set. Other sets keep
 *     their elements.
 */
public record NftTable(
    NftTableName name,
    Map<String, Declaration> objects,
    Map<String, Chain> chains,
    Map<String, List<String>> elements) {
  private static final int ELEMENTS_PER_LINE = 200;
  private static final Pattern SET_REFERENCE = Pattern.compile("@([\\w.-]+)");
  private static final Pattern SET_PER_FAMILY = Pattern.compile("(@[a-z_]+)N\\b");

  /** The declaration of a named object, such as kind {@code set} with body {@code type mark}. */
  public record Declaration(String kind, String body) {}

  /**
   * A chain.
   *
   * @param hook the type, hook and priority of a base chain; empty for a regular chain
   * @param rules null if the rules are written separately, and must be left unchanged
   */
  public record Chain(String hook, @Nullable List<String> rules) {}

  public static Builder builder(NftTableName name) {
    return new Builder(name);
  }

  /** Returns the comments that the installed rules of a chain must have. */
  List<String> comments(Chain chain) {
    var rules = Objects.requireNonNullElse(chain.rules(), List.<String>of());
    var text = chain.hook() + rules;
    var digested = new StringBuilder(text);
    SET_REFERENCE
        .matcher(text)
        .results()
        .map(match -> objects.get(match.group(1)))
        .filter(Objects::nonNull)
        .forEach(set -> digested.append(set.body()));
    return Collections.nCopies(rules.size(), Digests.shortHex(digested.toString()));
  }

  /** Returns a script that deletes the table if it exists, and then creates it. */
  public String replacementScript() {
    return deletionScript(name) + script();
  }

  static String deletionScript(NftTableName name) {
    return "add table %1$s\ndelete table %1$s\n".formatted(name.fullName());
  }

  /** Returns a script that adds the missing objects and chains, and all rules and elements. */
  public String script() {
    var text = new StringBuilder("table " + name.fullName() + " {\n");
    objects.forEach((object, each) ->
        text.append("\t" + each.kind() + " " + object + " { " + each.body() + " }\n"));
    chains.forEach((chainName, chain) -> {
      text.append("\tchain " + chainName + " {\n");
      if (!chain.hook().isEmpty()) {
        text.append("\t\ttype " + chain.hook() + "; policy accept;\n");
      }
      if (chain.rules() != null) {
        var comments = comments(chain).iterator();
        chain
            .rules()
            .forEach(rule -> text.append("\t\t" + rule + " comment \"" + comments.next() + "\"\n"));
      }
      text.append("\t}\n");
    });
    text.append("}\n");
    elements.forEach((set, all) -> {
      for (int at = 0; at < all.size(); at += ELEMENTS_PER_LINE) {
        var line = all.subList(at, Math.min(at + ELEMENTS_PER_LINE, all.size()));
        text.append("add element %s %s %s\n".formatted(name.fullName(), set, anonymousSet(line)));
      }
    });
    return text.toString();
  }

  /** Returns the elements in braces. */
  public static String anonymousSet(Collection<?> elements) {
    return elements.stream().map(String::valueOf).collect(Collectors.joining(", ", "{ ", " }"));
  }

  /**
   * Returns the key declaration for a set of addresses, in a form that every nft(8) version can
   * list. This matters because the container image and the host can have different nft versions.
   */
  public static String addressKey(boolean v6) {
    return v6 ? "typeof ip6 saddr" : "typeof ip saddr";
  }

  /**
   * Expands a rule template for one address family: {@code IP} becomes {@code ip} or {@code ip6},
   * and {@code @nameN} becomes {@code @name4} or {@code @name6}.
   */
  public static String forFamily(String template, boolean v6) {
    return replaceOutsideQuotes(
        template,
        text ->
            SET_PER_FAMILY
                .matcher(text.replace("IP", v6 ? "ip6" : "ip"))
                .replaceAll(v6 ? "$16" : "$14"));
  }

  /**
   * Expands the placeholders of a rule, and leaves its quoted names, such as devices, unchanged.
   */
  public static String replaceOutsideQuotes(String rule, UnaryOperator<String> expand) {
    var parts = rule.split("\"", -1);
    for (int i = 0; i < parts.length; i += 2) {
      parts[i] = expand.apply(parts[i]);
    }
    return String.join("\"", parts);
  }

  /** Collects the content of a table. A rule with {@code IP} is added for both address families. */
  public static final class Builder {
    private final NftTableName name;
    private final Map<String, Declaration> objects = new LinkedHashMap<>();
    private final Map<String, Chain> chains = new LinkedHashMap<>();
    private final Map<String, List<String>> elements = new LinkedHashMap<>();

    private Builder(NftTableName name) {
      this.name = name;
    }

    /** Declares a set, or a map if the type has a value. */
    public Builder set(String set, String body) {
      objects.put(set, new Declaration(body.contains(" : ") ? "map" : "set", body + ";"));
      return this;
    }

    /** Replaces the elements of a declared set whenever the table is installed. */
    public Builder elements(String set, Collection<?> all) {
      elements.put(set, TextFormatting.of(all));
      return this;
    }

    public Builder counter(String counter) {
      objects.put(counter, new Declaration("counter", ""));
      return this;
    }

    /** Declares a quota that the first packet depletes, which the kernel announces. */
    public Builder quota(String quota) {
      objects.put(quota, new Declaration("quota", "over 1 bytes"));
      return this;
    }

    public Builder chain(String chain, String... rules) {
      return chain(chain, List.of(rules));
    }

    public Builder chain(String chain, List<String> rules) {
      return baseChain(chain, "", rules);
    }

    public Builder baseChain(String chain, String hook, String... rules) {
      return baseChain(chain, hook, List.of(rules));
    }

    /**
     * Adds a base chain.
     *
     * @param hook for example {@code filter hook forward priority 0}
     */
    public Builder baseChain(String chain, String hook, List<String> templates) {
      var rules = new ArrayList<String>();
      for (var template : templates) {
        var v4 = template.contains("IP") ? forFamily(template, false) : template;
        rules.add(v4);
        if (!v4.equals(template)) {
          rules.add(forFamily(template, true));
        }
      }
      chains.put(chain, new Chain(hook, List.copyOf(rules)));
      return this;
    }

    /** Declares a chain whose rules are written separately. */
    public Builder declareChain(String chain, String hook) {
      chains.put(chain, new Chain(hook, null));
      return this;
    }

    public NftTable build() {
      return new NftTable(
          name,
          new LinkedHashMap<>(objects),
          new LinkedHashMap<>(chains),
          new LinkedHashMap<>(elements));
    }
  }
}
