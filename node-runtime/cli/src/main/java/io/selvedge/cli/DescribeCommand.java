// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.actors.audit.FabricStatus;
import io.selvedge.actors.audit.TunnelHealth;
import io.selvedge.api.HistoryReply;
import io.selvedge.apply.ManifestObjectStatus;
import io.selvedge.apply.ObjectKindNames;
import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.NamespaceOption;
import io.selvedge.cli.support.NoHeadersOption;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.SlowCommandNotice;
import io.selvedge.cli.support.Terminal;
import io.selvedge.cli.support.TextTable;
import io.selvedge.cli.support.YamlText;
import io.selvedge.model.TextFormatting;
import io.selvedge.node.diagnostics.FabricHealth;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code selvedge describe}, which shows everything that is known about an object. */
@Command(
    name = "describe",
    description = "Show the state, tunnels, problems and recent events of an object.",
    footer = {
      "  selvedge describe node edge1",
      "  selvedge describe tunnel edge1:edge2",
      "  selvedge describe svc till -n shop"
    })
final class DescribeCommand extends CliCommand {
  private static final int MAX_EVENTS = 10;
  private static final int MAX_PRINTED_TUNNELS = 30;

  /** The most objects to describe at once, because each needs a query of the history. */
  private static final int MAX_OBJECTS = 100;

  /** The kinds whose problems are found by the health checks of nodes. */
  private static final Set<String> CHECKED_KINDS =
      Set.of("Node", ObjectKindNames.TUNNEL, "Community", "Pod", "Fabric");

  @Mixin private ManifestSourceOptions manifests;

  @Parameters(
      arity = "1..*",
      paramLabel = "KIND [NAME]",
      description = "Objects to describe, given as for 'selvedge get'.")
  private List<String> words = List.of();

  @Mixin private NamespaceOption namespace;

  @Option(
      names = {"-A", "--all-namespaces"},
      description = "Search all namespaces (default, unless the kubeconfig context sets one).")
  private boolean allNamespaces;

  @Mixin private LabelSelectorOption labels;
  @Mixin private OutputOption output;

  /** The output of {@code selvedge describe -o json}. */
  record Output(List<ObjectDetails> items) {}

  /**
   * An object with the fields that {@code selvedge get} prints, and its tunnels, problems and
   * events.
   *
   * @param parts the Communities into which a label splits this Community
   * @param tunnels the tunnels that the object depends on
   * @param events the latest entries of its history
   */
  record ObjectDetails(
      String kind,
      String name,
      ResourceDisplayRow.Metadata metadata,
      String file,
      @Nullable Integer line,
      ResourceDisplayRow.DeclarationStatus status,
      @Nullable Map<String, Object> manifest,
      @Nullable Record live,
      List<FabricStatus.Community> parts,
      List<FabricStatus.Tunnel> tunnels,
      List<String> problems,
      List<HistoryReply.Entry> events) {}

  private record Description(
      ResourceDisplayRow object,
      List<ResourceDisplayRow> parts,
      List<ResourceDisplayRow> tunnels,
      List<String> problems,
      List<HistoryReply.Entry> events) {}

  @Override
  public Integer call() {
    var selectors = ResourceNameArgument.parse(words, allNamespaces ? null : namespace.name());
    var lister = new GetCommandResourceLister(manifests.location());
    var descriptions = describeAll(lister, selectors);
    output.print(
        out(),
        () -> TextFormatting.join("\n\n", descriptions, DescribeCommand::text),
        () -> new Output(descriptions.stream().map(DescribeCommand::details).toList()));

    if (descriptions.isEmpty()) {
      printNotice("no %s found".formatted(ObjectKindNames.plural(selectors.getFirst().kind())));
    }
    lister.warnings().forEach(each -> printNotice(Terminal.wrap("warning: " + each)));

    return ExitCode.DONE.code();
  }

  private List<Description> describeAll(
      GetCommandResourceLister lister, List<ResourceNameArgument> selectors) {
    try (var _ = SlowCommandNotice.start("waiting for the nodes to respond")) {
      var objects = labels.filter(lister, lister.select(selectors));
      if (objects.size() > MAX_OBJECTS) {
        throw new CommandException(
            ExitCode.USAGE,
            "%d objects match, but at most %d can be described: specify a name"
                .formatted(objects.size(), MAX_OBJECTS));
      }
      var tunnels = lister.tunnels();
      return objects.stream().map(each -> describe(lister, each, tunnels)).toList();
    }
  }

  private static Description describe(
      GetCommandResourceLister lister,
      ResourceDisplayRow object,
      List<ResourceDisplayRow> allTunnels) {
    var parts =
        object.selection().splitBy().isEmpty()
            ? List.<ResourceDisplayRow>of()
            : lister.select(List.of(new ResourceNameArgument("Community", null, null))).stream()
                .filter(each -> each.name().startsWith(object.name() + "="))
                .toList();
    var nodes = new HashSet<>(nodes(object));
    parts.forEach(part -> nodes.addAll(part.members()));
    Predicate<ResourceDisplayRow> isRelevant =
        tunnel -> {
          var ends = nodes(tunnel);
          return switch (object.kind()) {
            case "Node", "Pod" -> ends.stream().anyMatch(nodes::contains);
            case "Community" -> nodes.containsAll(ends);
            default -> false;
          };
        };
    return new Description(
        object,
        parts,
        allTunnels.stream().filter(isRelevant).toList(),
        problems(lister, object, nodes),
        events(lister, object));
  }

  /** Returns the names of the nodes on which an object depends. */
  private static List<String> nodes(ResourceDisplayRow object) {
    return switch (object.kind()) {
      case "Node" -> List.of(object.name());
      case ObjectKindNames.TUNNEL -> List.of(object.name().split(":", -1));
      case "Pod" -> List.of(object.cells().getOrDefault("NODE", ""));
      case "Community" -> object.members();
      default -> List.of();
    };
  }

  private static List<String> problems(
      GetCommandResourceLister lister, ResourceDisplayRow object, Set<String> nodes) {
    var problems = new LinkedHashSet<String>();
    boolean isFabric = object.kind().equals("Fabric");
    var cells = object.cells();
    problems.add(cells.getOrDefault("PROBLEM", ""));
    lister.revocation(object).ifPresent(problems::add);
    var warning = object.selection().warning();
    if (!warning.isEmpty() && lister.readsKubernetes()) {
      problems.add("warning: " + warning);
    }
    var declared = object.declared();
    boolean hasError =
        declared != null && declared.acceptance() != ManifestObjectStatus.Acceptance.ACCEPTED;
    var subjects =
        new HashSet<>(List.of(ObjectKindNames.plural(object.kind()) + "/" + object.name()));
    nodes.forEach(node -> subjects.add("nodes/" + node));
    if (hasError && declared != null) {
      subjects.add(declared.file());
    }
    var all = new ArrayList<>(lister.rejections());
    all.removeIf(each -> !isFabric && !subjects.contains(each.subject()));
    if (CHECKED_KINDS.contains(object.kind())) {
      var query = "GET /v1/checks?within=" + StatusCommand.CHECK_DEADLINE_MILLIS;
      boolean isTunnel = object.kind().equals(ObjectKindNames.TUNNEL);
      lister
          .queryOrWarn(query, FabricHealth.class)
          .ifPresent(health -> {
            all.retainAll(health.rejections());
            health.problems().stream()
                .filter(each ->
                    isTunnel
                        ? each.tunnels().contains(object.name())
                        : isFabric || nodes.stream().anyMatch(each::concerns))
                .forEach(each -> all.add(each.toProblem()));
          });
    }
    all.forEach(each -> problems.add((each.isError() ? "" : "warning: ") + each));
    problems.remove("");
    if (hasError && problems.isEmpty()) {
      problems.add("the manifest has an error; for details, run: selvedge doctor");
    }
    return List.copyOf(problems);
  }

  private static List<HistoryReply.Entry> events(
      GetCommandResourceLister lister, ResourceDisplayRow object) {
    var kind =
        switch (object.kind()) {
          case "Node", ObjectKindNames.TUNNEL, "Service", "Community" ->
              object.kind().toLowerCase(Locale.ROOT);
          case "Fabric" -> "fabric";
          case "Cluster" -> "membership";
          default -> object.kind().endsWith("Policy") ? "policy" : null;
        };
    if (kind == null) {
      return List.of();
    }
    if (!object.selection().splitBy().isEmpty()) {
      // Only the parts of a split Community have members.
      var all =
          lister.queryOrWarn(
              "GET /v1/history?kind=community&notes=false&limit=1000", HistoryReply.class);
      return latestEvents(
          all.stream()
              .flatMap(each -> each.entries().stream())
              .filter(each -> each.name().startsWith(object.name() + "="))
              .toList(),
          false);
    }
    var name = URLEncoder.encode(object.name().replace(':', '|'), StandardCharsets.UTF_8);
    var history =
        lister.queryOrWarn(
            "GET /v1/history?name=%s&kind=%s&notes=false&limit=%d"
                .formatted(name, kind, 4 * MAX_EVENTS),
            HistoryReply.class);
    var entries = history.map(HistoryReply::entries).orElse(List.of());
    return latestEvents(entries, kind.equals("node"));
  }

  /**
   * Returns the latest events that contain new information. A node is also declared again when only
   * data changes that the message omits, such as its keys.
   */
  static List<HistoryReply.Entry> latestEvents(List<HistoryReply.Entry> entries, boolean isNode) {
    var events = new ArrayList<HistoryReply.Entry>();
    var declaration = "";
    for (var entry : entries) {
      var event = entry.event();
      boolean repeated = isNode && event.equals("declared") && entry.message().equals(declaration);
      if (event.equals("declared") || event.equals("removed")) {
        declaration = entry.message();
      }
      if (!repeated) {
        events.add(entry);
      }
    }
    return events.subList(Math.max(0, events.size() - MAX_EVENTS), events.size());
  }

  private static String text(Description description) {
    var object = description.object();
    var state = new TextTable("Kind:", object.kind());
    object
        .cells()
        .forEach((header, value) -> {
          if (!value.isEmpty() && !Set.of("PROBLEM", "CAUSE").contains(header)) {
            var label = header.charAt(0) + header.substring(1).toLowerCase(Locale.ROOT);
            state.row(label.replace("cidr", "CIDR").replace("Cidr", "CIDR") + ":", value);
          }
        });
    var text = new StringBuilder(state.toString());
    var spec = object.spec();
    if (!spec.isEmpty() && !Set.of("Node", "Community", "Pod").contains(object.kind())) {
      text.append("\nSpec:\n").append(YamlText.of(spec).indent(2));
    }
    if (!description.parts().isEmpty()) {
      text.append("\nSplit into:\n")
          .append(GetCommand.tables(description.parts(), new NoHeadersOption()));
    }
    var tunnels = description.tunnels();
    if (!tunnels.isEmpty()) {
      var printed =
          tunnels.stream()
              .sorted(
                  Comparator.comparing(each -> tunnel(each).state() == TunnelHealth.ESTABLISHED))
              .limit(MAX_PRINTED_TUNNELS)
              .toList();
      text.append("\nTunnels:\n").append(GetCommand.tables(printed, new NoHeadersOption()));
      if (printed.size() < tunnels.size()) {
        text.append(
            "%d more tunnels are not shown; to list all, run: selvedge get tunnels\n"
                .formatted(tunnels.size() - printed.size()));
      }
    }
    text.append(description.problems().isEmpty() ? "\nProblems: none found\n" : "\nProblems:\n");
    description.problems().forEach(each -> text.append("! ").append(each).append('\n'));
    var events =
        HistoryCommand.table(description.events(), !description.parts().isEmpty())
            .optional("EVENT", "CAUSE")
            .toCompactString();
    return text + (events.isEmpty() ? "\nEvents: none\n" : "\nEvents:\n" + events);
  }

  private static FabricStatus.Tunnel tunnel(ResourceDisplayRow object) {
    return object.live(FabricStatus.Tunnel.class).orElseThrow();
  }

  private static ObjectDetails details(Description description) {
    var object = description.object();
    return new ObjectDetails(
        object.kind(),
        object.name(),
        object.metadata(),
        object.file(),
        object.line(),
        object.declarationStatus(),
        object.manifest(),
        object.live(),
        description.parts().stream()
            .flatMap(each -> each.live(FabricStatus.Community.class).stream())
            .toList(),
        description.tunnels().stream().map(DescribeCommand::tunnel).toList(),
        description.problems(),
        description.events());
  }
}
