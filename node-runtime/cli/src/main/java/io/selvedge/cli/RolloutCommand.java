// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.apply.ManifestLocation;
import io.selvedge.apply.ProposedChange;
import io.selvedge.apply.Rollout;
import io.selvedge.apply.RolloutObserver;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandSummary;
import io.selvedge.cli.support.DurationArgument;
import io.selvedge.cli.support.ExitCode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** A command that changes manifests, and waits until nodes carry that. */
abstract sealed class RolloutCommand implements Callable<Integer> {
    @Spec private CommandSpec spec = CommandSpec.create();
    @Mixin private ManifestsOptions manifests = new ManifestsOptions();

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            defaultValue = "60s",
            converter = DurationArgument.Patience.class,
            description = "How long to wait for the nodes; 0 for none (default: ${DEFAULT-VALUE}).")
    private Duration timeout = Duration.ZERO;

    abstract ProposedChange draft(ManifestLocation place) throws IOException;

    @Override
    public final Integer call() throws IOException, InterruptedException {
        var place = manifests.place();
        var line = spec.commandLine();
        var rollout = new Rollout(RolloutObserver.on(place.socket()), timeout, line.getErr());
        var draft = draft(place);
        var outcome = rollout.make(draft);
        var next = new ArrayList<>(draft.edits());
        next.addAll(draft.notes());
        next.addAll(outcome.problems());
        next.add("who carries it, and how soon: selvedge convergence " + outcome.change());
        next.add("what is wanted now: selvedge get");
        CommandSummary.print(line.getOut(), outcome.says(), next.toArray(String[]::new));
        return ExitCode.DONE.code();
    }

    /** {@code selvedge apply}. */
    @Command(
            name = "apply",
            description = {
                "Put manifests where the authority reads them, and wait until all nodes concerned carry",
                "what follows. What is refused is not left behind; ends with 1 when nodes lag behind."
            },
            footer = {
                "  selvedge apply -f communities.yaml",
                "  kubectl get nodes -o yaml | selvedge apply -f -",
                "  selvedge apply -f manifests --config /etc/selvedge/node.conf --timeout 2m"
            })
    static final class Apply extends RolloutCommand {
        @Option(
                names = {"-f", "--file"},
                required = true,
                paramLabel = "PATH",
                description =
                        "A file, in place of that of its name, a folder of such, or - (standard input); what another file declares"
                                + " already is replaced there.")
        private Path path = Path.of("");

        @Override
        ProposedChange draft(ManifestLocation place) throws IOException {
            return ProposedChange.of(place, path, null);
        }
    }

    /** {@code selvedge delete}. */
    @Command(
            name = "delete",
            description =
                    "Take manifests from the authority, and wait until all nodes concerned follow.",
            footer = {
                "  selvedge delete communities.yaml",
                "  selvedge delete -f line-3.yaml",
                "  selvedge delete community/line-1 --timeout 2m"
            })
    static final class Delete extends RolloutCommand {
        @Parameters(
                arity = "0..1",
                paramLabel = "NAME",
                description = "A file of the authority's, or one object as KIND/NAME.")
        private @Nullable String name;

        @Option(
                names = {"-f", "--file"},
                paramLabel = "PATH",
                description =
                        "The objects of a file, a folder or - (standard input), wherever they stand.")
        private @Nullable Path path;

        @Override
        ProposedChange draft(ManifestLocation place) throws IOException {
            if ((name == null) == (path == null)) {
                throw new CommandException(
                        ExitCode.USAGE,
                        "name what is to go: KIND/NAME, a file of the authority's, or -f PATH");
            }
            return path == null
                    ? ProposedChange.of(place, null, name)
                    : ProposedChange.without(place, path);
        }
    }
}
