// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.cli.support.CommandGroup;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.model.PodIdentity.NamedPort;
import io.selvedge.model.TransportProtocol;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** Implements {@code selvedge lab pod}, which changes pods through {@link LabPodEditor}. */
@Command(
    name = "pod",
    description = "Add, label and remove the pods of the running lab.",
    footer = "  selvedge lab pod label edge1-a app=web")
final class LabPodCommand extends CommandGroup {
  private static final Pattern PORT =
      Pattern.compile("([a-z0-9-]{1,15})=([1-9]\\d{0,4})(?:/(TCP|UDP|SCTP))?");

  @ParentCommand private LabCommand parent = new LabCommand();

  @Command(
      description = "Start a pod that replies with its name on TCP 8080 and UDP 8053.",
      footer =
          "  selvedge lab pod add web --on edge1 --namespace shop --label app=web"
              + " --port http=8080")
  int add(
      @Parameters(paramLabel = "POD", description = "Name of the new pod.") String name,
      @Option(
              names = "--on",
              required = true,
              paramLabel = "NODE",
              description = "Node to start the pod on.")
          String node,
      @Option(
              names = "--namespace",
              defaultValue = LabTopology.Pod.DEFAULT_NAMESPACE,
              paramLabel = "NAME",
              description = "Namespace of the pod (default: ${DEFAULT-VALUE}).")
          String namespace,
      @Option(
              names = "--label",
              paramLabel = "KEY=VALUE",
              description = "Label of the pod. Can be repeated.")
          @Nullable List<String> labels,
      @Option(
              names = "--port",
              paramLabel = "NAME=PORT",
              description = "Named port, such as http=8080 or echo=8053/UDP. Can be" + " repeated.")
          @Nullable List<String> ports) {
    var pod =
        new LabTopology.Pod(
            name,
            node,
            namespace,
            changeLabels(Map.of(), Objects.requireNonNullElse(labels, List.of())),
            ports == null ? List.of() : ports.stream().map(LabPodCommand::parsePort).toList());
    var lab = parent.lab().podEditor().add(pod);
    return parent.printSummary(
        "started pod %s on %s with address %s".formatted(pod.id(), node, lab.podAddress(name)),
        "to run a command in it: selvedge lab exec %s -- COMMAND".formatted(name));
  }

  @Command(
      description = "Set or remove labels of a pod.",
      footer = {
        "  selvedge lab pod label edge1-a app=web",
        "  selvedge lab pod label edge1-a app-"
      })
  int label(
      @Parameters(index = "0", paramLabel = "POD", description = "Name of the pod.") String name,
      @Parameters(
              index = "1..*",
              arity = "1..*",
              paramLabel = "LABEL",
              description = "KEY=VALUE to set a label, or KEY- to remove it.")
          List<String> changes) {
    var lab = parent.lab();
    var pod = lab.topology().pod(name);
    var labels = changeLabels(pod.labels(), changes);
    lab.podEditor().label(name, labels);
    return parent.printSummary("pod %s now has the labels %s".formatted(pod.id(), labels));
  }

  @Command(description = "Stop and delete a pod.", footer = "  selvedge lab pod remove web")
  int remove(@Parameters(paramLabel = "POD", description = "Name of the pod.") String name) {
    parent.lab().podEditor().remove(name);
    return parent.printSummary("removed pod " + name);
  }

  /** Returns the labels after changes of the form {@code KEY=VALUE} or {@code KEY-}. */
  static Map<String, String> changeLabels(Map<String, String> before, List<String> changes) {
    var labels = new TreeMap<>(before);
    for (var change : changes) {
      int separator = change.indexOf('=');
      if (separator > 0) {
        labels.put(change.substring(0, separator), change.substring(separator + 1));
      } else if (change.endsWith("-")) {
        labels.remove(change.substring(0, change.length() - 1));
      } else {
        throw new LabException(
            ExitCode.USAGE, "'%s' is not a valid label; use KEY=VALUE".formatted(change));
      }
    }
    return labels;
  }

  static NamedPort parsePort(String text) {
    var parts = PORT.matcher(text);
    if (!parts.matches() || Integer.parseInt(parts.group(2)) > 65_535) {
      throw new LabException(
          ExitCode.USAGE,
          "'%s' is not a valid named port; use the form http=8080 or echo=8053/UDP"
              .formatted(text));
    }
    return new NamedPort(
        parts.group(1),
        TransportProtocol.valueOf(Objects.requireNonNullElse(parts.group(3), "TCP")),
        Integer.parseInt(parts.group(2)));
  }
}
