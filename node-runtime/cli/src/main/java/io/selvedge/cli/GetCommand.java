// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.apply.ObjectKindNames;
import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.JsonPathOption;
import io.selvedge.cli.support.NamespaceOption;
import io.selvedge.cli.support.NoHeadersOption;
import io.selvedge.cli.support.Terminal;
import io.selvedge.cli.support.TextTable;
import io.selvedge.cli.support.WatchOption;
import io.selvedge.cli.support.YamlText;
import io.selvedge.json.Json;
import io.selvedge.model.TextFormatting;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code selvedge get}, which lists objects with their current state. */
@Command(
    name = "get",
    description = {
      "List nodes, tunnels, Communities, Services, pods and other objects. Without a kind,"
          + " lists all objects of the desired state.",
      "The status is accepted, partly-accepted (a part of the object is ignored), last-good (the"
          + " object is invalid and its last valid version stays in effect) or rejected."
    },
    footer = {
      "  selvedge get nodes -o wide",
      "  selvedge get nodes -l selvedge.io/site=plant-a -o jsonpath='{.items[*].name}'",
      "  selvedge get tunnels edge1 -w",
      "  selvedge get pods,svc -n shop",
      "  selvedge get community/line-1 -o yaml"
    })
final class GetCommand extends CliCommand {
  private enum Format {
    text,
    wide,
    json,
    yaml,
    name,
    jsonpath
  }

  /** The output of {@code selvedge get -o json}. */
  record Output(List<ObjectSummary> items) {}

  /**
   * An object with its manifest and its current state.
   *
   * @param file the file in the authority's manifest directory; empty if the object is not from a
   *     file
   * @param line null if the file no longer contains the object
   * @param status accepted: the current manifest is in effect. partly-accepted: a part of it is
   *     ignored. last-good: the last valid version is in effect. rejected: no version is in effect.
   *     undeclared: the object has no manifest.
   * @param manifest the manifest that is in effect, or null
   * @param live the current state, as in /v1/status; for a pod, its name, node and addresses; for a
   *     ServiceImport, its name, type, ips, ports, clusters (oldest export first) and conflicts;
   *     for an Enrollment, its state, roles, fabricAddress, certificateUntil, recordKey and
   *     ikeKeySha256. Null if there is none.
   */
  record ObjectSummary(
      String kind,
      String name,
      ResourceDisplayRow.Metadata metadata,
      String file,
      @Nullable Integer line,
      ResourceDisplayRow.DeclarationStatus status,
      @Nullable Map<String, Object> manifest,
      @Nullable Record live) {
    static ObjectSummary of(ResourceDisplayRow object) {
      return new ObjectSummary(
          object.kind(),
          object.name(),
          object.metadata(),
          object.file(),
          object.line(),
          object.declarationStatus(),
          object.manifest(),
          object.live());
    }
  }

  @Mixin private ManifestSourceOptions manifests;

  @Parameters(
      arity = "0..*",
      paramLabel = "KIND [NAME]",
      description =
          "Kinds, optionally followed by names, or objects as KIND/NAME. Kinds: nodes (no), sites,"
              + " events (ev), tunnels (tun), communities (comm), services (svc), pods (po),"
              + " networkpolicies (netpol), serviceimports (svcim), clusters, fabric (fab),"
              + " enrollments (the state and keys of nodes), and all other kinds of manifests. A"
              + " tunnel's name is NODE:NODE.")
  private List<String> words = List.of();

  @Mixin private NamespaceOption namespace;

  @Option(
      names = {"-A", "--all-namespaces"},
      description = "List all namespaces (default, unless the kubeconfig context sets one).")
  private boolean allNamespaces;

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      preprocessor = JsonPathOption.ArgumentSplitter.class,
      description =
          "Output format: text, wide (all columns), name, json, jsonpath=TEMPLATE, or yaml to print"
              + " the manifests in effect (default: ${DEFAULT-VALUE}).")
  private Format format = Format.text;

  @Mixin private JsonPathOption jsonPath;
  @Mixin private NoHeadersOption headers;
  @Mixin private LabelSelectorOption labels;
  @Mixin private WatchOption watch;

  /** The objects of the previous run of a watch, by reference; null before the first run. */
  private @Nullable Map<String, ResourceDisplayRow> previous;

  private final Set<String> warned = new HashSet<>();

  @Override
  public Integer call() throws IOException {
    var selectors =
        ResourceNameArgument.parse(
            words.equals(List.of("all")) ? List.of() : words, selectedNamespace());
    return watch.repeat(spec, out -> print(out, selectors));
  }

  private @Nullable String selectedNamespace() {
    return allNamespaces ? null : namespace.name();
  }

  private ExitCode print(PrintWriter out, List<ResourceNameArgument> selectors) {
    var lister = new GetCommandResourceLister(manifests.location());
    var objects =
        labels.filter(
            lister,
            selectors.isEmpty() ? inNamespace(lister.declared()) : lister.select(selectors));
    var before = previous;
    var current = new LinkedHashMap<String, ResourceDisplayRow>();
    objects.forEach(each -> current.put(each.reference(), each));
    previous = current;
    var changed =
        objects.stream()
            .filter(each -> before == null || differs(before.get(each.reference()), each))
            .toList();
    if (before == null || !changed.isEmpty()) {
      out.print(format(changed, selectors));
    }
    boolean isTable = format == Format.text || format == Format.wide;
    var notices = new ArrayList<String>();
    if (before != null) {
      before.keySet().stream()
          .filter(each -> !current.containsKey(each))
          .forEach(each -> notices.add(each + " was deleted"));
    } else if (objects.isEmpty() && isTable) {
      notices.add(nothingFound(selectors));
    }
    lister.warnings().stream().filter(warned::add).forEach(each -> notices.add("warning: " + each));
    out.flush();

    notices.forEach(each -> printNotice(Terminal.wrap(each)));

    return ExitCode.DONE;
  }

  private List<ResourceDisplayRow> inNamespace(List<ResourceDisplayRow> objects) {
    var selected = selectedNamespace();
    return objects.stream()
        .filter(each -> selected == null || each.name().startsWith(selected + "/"))
        .toList();
  }

  private String nothingFound(List<ResourceNameArgument> selectors) {
    var selected = selectors.isEmpty() ? selectedNamespace() : selectors.getFirst().namespace();
    return "no %s found%s"
        .formatted(
            selectors.size() == 1 ? ObjectKindNames.plural(selectors.getFirst().kind()) : "objects",
            selected == null ? "" : " in the namespace " + selected);
  }

  private static boolean differs(@Nullable ResourceDisplayRow before, ResourceDisplayRow now) {
    return before == null
        || !Objects.equals(before.manifest(), now.manifest())
        || !stableCells(before).equals(stableCells(now));
  }

  private static Map<String, String> stableCells(ResourceDisplayRow object) {
    var cells = object.cells();
    cells.keySet().removeAll(Set.of("LAST SEEN", "SOURCE"));
    return cells;
  }

  private String format(List<ResourceDisplayRow> objects, List<ResourceNameArgument> selectors) {
    Supplier<String> tables =
        () -> selectors.isEmpty() ? overview(objects) : tables(objects, headers);
    Supplier<Output> output = () -> new Output(objects.stream().map(ObjectSummary::of).toList());
    return switch (format) {
      case text -> tables.get();
      case wide -> Terminal.formatWide(tables);
      case name -> TextFormatting.join("", objects, each -> each.reference() + "\n");
      case json -> Json.pretty(output.get());
      case jsonpath -> {
        // As with kubectl, the fields of a single named object need no ".items[0]".
        var document = Json.fields(output.get());
        if (objects.size() == 1 && selectors.size() == 1 && selectors.getFirst().name() != null) {
          document.putAll(Json.fields(ObjectSummary.of(objects.getFirst())));
        }
        yield jsonPath.format(document);
      }
      case yaml -> TextFormatting.join("", objects, GetCommand::yaml);
    };
  }

  /** Returns the manifest of a declared object, and otherwise the object's current state. */
  private static String yaml(ResourceDisplayRow object) {
    var declared = object.declared();
    if (declared != null) {
      var manifest = declared.manifest();
      return manifest == null ? "" : "---\n" + YamlText.of(manifest);
    }
    var document = new LinkedHashMap<String, @Nullable Object>();
    document.put("kind", object.kind());
    document.put("metadata", Map.of("name", object.name()));
    document.put("status", object.live());
    return "---\n" + YamlText.of(document);
  }

  private String overview(List<ResourceDisplayRow> objects) {
    var table = new TextTable("KIND", "NAME", "SOURCE", "STATUS").optional("SOURCE");
    objects.forEach(each -> table.row(each.kind(), each.name(), each.source(), each.status()));
    return headers.formatCompact(table);
  }

  /** Formats one table for each kind. With several kinds, each name includes its kind. */
  static String tables(List<ResourceDisplayRow> objects, NoHeadersOption headers) {
    var tables = new LinkedHashMap<String, TextTable>();
    boolean severalKinds = objects.stream().map(ResourceDisplayRow::kind).distinct().count() > 1;
    for (var object : objects) {
      var cells = object.cells();
      cells.put("NAME", severalKinds ? object.reference() : object.name());
      if (object.kind().equals(ObjectKindNames.EVENT)) {
        cells.remove("NAME");
      }
      tables
          .computeIfAbsent(
              object.kind(),
              _ ->
                  new TextTable(cells.keySet().toArray(String[]::new))
                      .wideOnly("FABRIC ADDRESS", "ZONE", "LAST SEEN", "LABELS")
                      .optional("SOURCE", "SINCE", "COMMUNITIES"))
          .row(List.copyOf(cells.values()));
    }
    return TextFormatting.join("\n", tables.values(), headers::formatCompact);
  }
}
