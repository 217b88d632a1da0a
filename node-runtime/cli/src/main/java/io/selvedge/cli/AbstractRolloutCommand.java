// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.apply.KindNames;
import io.selvedge.apply.LocalAuthorityPaths;
import io.selvedge.apply.ProposedChange;
import io.selvedge.apply.Rollout;
import io.selvedge.apply.RolloutObserver;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandResultPrinter;
import io.selvedge.cli.support.DryRunOption;
import io.selvedge.cli.support.DurationArgument;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.NamespaceOption;
import io.selvedge.cli.support.Terminal;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * Base class for commands that change the manifests and wait until the affected nodes have applied
 * the change.
 */
abstract sealed class AbstractRolloutCommand implements Callable<Integer> {
    @Spec private CommandSpec spec = CommandSpec.create();
    @Mixin private ManifestSourceOptions manifests = new ManifestSourceOptions();
    @Mixin private DryRunOption dryRun = new DryRunOption();

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            defaultValue = "60s",
            converter = DurationArgument.TimeoutConverter.class,
            description =
                    "How long to wait for nodes to apply the change; 0 means do not wait"
                            + " (default: ${DEFAULT-VALUE}).")
    private Duration timeout = Duration.ZERO;

    @Option(
            names = {"-y", "--yes"},
            description = "Do not ask for confirmation before changing a Kubernetes cluster.")
    boolean confirmed;

    abstract ProposedChange proposal(LocalAuthorityPaths location) throws IOException;

    @Override
    public final Integer call() throws IOException, InterruptedException {
        var location = manifests.location();
        var line = spec.commandLine();
        var rollout = new Rollout(RolloutObserver.on(location.socket()), timeout, line.getErr());
        var proposal = proposal(location);
        if (dryRun.isSet()) {
            line.getOut().print(Terminal.wrap(DiffCommand.text(proposal.forecast())));
            var details = Stream.concat(proposal.edits().stream(), proposal.notes().stream());
            return dryRun.report(
                    line.getOut(), "would accept the change", details.toArray(String[]::new));
        }
        var outcome = rollout.apply(proposal);
        var next = new ArrayList<>(proposal.edits());
        next.addAll(proposal.notes());
        next.addAll(outcome.problems());
        next.add("to list the current objects, run: selvedge get");
        CommandResultPrinter.print(line.getOut(), outcome.message(), next.toArray(String[]::new));
        return ExitCode.DONE.code();
    }

    /** Implements {@code selvedge apply}, which adds or replaces manifests. */
    @Command(
            name = "apply",
            description = {
                "Apply manifests and wait until all affected nodes have applied the change.",
                "If the authority rejects the change, the manifests are rolled back. Exits with"
                        + " 1 if some nodes have not applied the change before the timeout."
            },
            footer = {
                "  selvedge apply -f communities.yaml",
                "  kubectl get nodes -o yaml | selvedge apply -f -",
                "  selvedge apply -f manifests --config /etc/selvedge/node.conf --timeout 2m"
            })
    static final class Apply extends AbstractRolloutCommand {
        @Option(
                names = {"-f", "--file", "--filename"},
                required = true,
                paramLabel = "PATH",
                description =
                        "Manifest file, directory of manifests, or - for standard"
                                + " input. A file replaces the existing file with the same"
                                + " name. Objects that another file already declares are"
                                + " updated in that file.")
        private Path path = Path.of("");

        @Mixin private NamespaceOption namespace = new NamespaceOption();

        @Override
        ProposedChange proposal(LocalAuthorityPaths location) throws IOException {
            if (namespace.name() != null) {
                throw new CommandException(
                        ExitCode.USAGE,
                        "-n can be used only with Kubernetes: set metadata.namespace in the file");
            }
            return ProposedChange.of(location, path, null);
        }
    }

    /** Implements {@code selvedge delete}, which removes manifest files or single objects. */
    @Command(
            name = "delete",
            description =
                    "Delete manifests or objects, and wait until all affected nodes"
                            + " have applied the change.",
            footer = {
                "  selvedge delete community line-1",
                "  selvedge delete netpol db -n shop --dry-run",
                "  selvedge delete communities.yaml",
                "  selvedge delete -f line-3.yaml",
                "  selvedge delete community/line-1 --timeout 2m"
            })
    static final class Delete extends AbstractRolloutCommand {
        @Parameters(
                arity = "0..*",
                paramLabel = "KIND NAME",
                description =
                        "A kind followed by names, objects as KIND/NAME, or the name of a manifest"
                                + " file that the authority reads.")
        private List<String> words = List.of();

        @Mixin private NamespaceOption namespace = new NamespaceOption();

        @Option(
                names = {"-f", "--file", "--filename"},
                paramLabel = "PATH",
                description =
                        "Delete the objects listed in this file, directory or -"
                                + " (standard input), whichever manifest declares them.")
        private @Nullable Path path;

        @Override
        ProposedChange proposal(LocalAuthorityPaths location) throws IOException {
            if (words.isEmpty() == (path == null)) {
                throw new CommandException(
                        ExitCode.USAGE,
                        "specify what to delete in one way: KIND NAME, the name"
                                + " of a manifest file, or -f PATH");
            }
            if (path != null) {
                if (namespace.name() != null) {
                    throw new CommandException(
                            ExitCode.USAGE,
                            "-n cannot be combined with -f: set metadata.namespace in the file");
                }
                return ProposedChange.without(location, path);
            }
            var first = words.getFirst();
            if (words.size() == 1 && KindNames.canonical(first.split("/", 2)[0]) == null) {
                return ProposedChange.of(location, null, first);
            }
            var selectors = ObjectSelector.parse(words, namespace.name());
            if (selectors.stream().anyMatch(each -> each.kind().equals(KindNames.TUNNEL))) {
                throw new CommandException(
                        ExitCode.USAGE,
                        "a tunnel cannot be deleted: remove one of its nodes from the Communities"
                                + " that they share");
            }
            if (selectors.stream().anyMatch(each -> each.kind().equals(KindNames.SERVICE_IMPORT))) {
                throw new CommandException(
                        ExitCode.USAGE,
                        "a ServiceImport cannot be deleted: delete the ServiceExports of that name in"
                                + " all clusters");
            }
            return ProposedChange.withoutObjects(
                    location, selectors.stream().map(ObjectSelector::target).toList());
        }
    }
}
