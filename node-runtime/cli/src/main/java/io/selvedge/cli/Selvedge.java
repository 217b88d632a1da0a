// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.connectivity.ConnectivityCommand;
import io.selvedge.cli.install.InstallCommand;
import io.selvedge.cli.install.UninstallCommand;
import io.selvedge.cli.install.UpgradeCommand;
import io.selvedge.cli.node.ConvergenceCommand;
import io.selvedge.cli.node.DnsLogCommand;
import io.selvedge.cli.node.DoctorCommand;
import io.selvedge.cli.node.ExplainCommand;
import io.selvedge.cli.node.FastCliArguments;
import io.selvedge.cli.node.LazySubcommands;
import io.selvedge.cli.node.NodeMain;
import io.selvedge.cli.node.PingCommand;
import io.selvedge.cli.node.ResolveCommand;
import io.selvedge.cli.node.ServiceCommand;
import io.selvedge.cli.node.WhyNotCommand;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;

/** The full {@code selvedge} command: the commands of {@link NodeMain} plus fabric management. */
public final class Selvedge {
    private static final List<String> COMMAND_NAMES =
            List.of(
                    "apply",
                    "authority",
                    "clean-nodes",
                    "cluster",
                    "cluster-info",
                    "completion",
                    "connectivity",
                    "console",
                    "convergence",
                    "delete",
                    "describe",
                    "diff",
                    "doctor",
                    "enroll",
                    "explain",
                    "get",
                    "history",
                    "install",
                    "invite",
                    "man",
                    "migrate",
                    "nodes",
                    "ping",
                    "plan",
                    "revoke",
                    "service",
                    "resolve",
                    "dns-log",
                    "status",
                    "topology",
                    "cds-keys",
                    "uninstall",
                    "upgrade",
                    "validate",
                    "why-not");

    private static CliExtension extension = new CliExtension() {};

    private Selvedge() {}

    /** Installs the extension for this JVM. Call this method before any command is created. */
    public static void extend(CliExtension installed) {
        extension = installed;
    }

    static CliExtension extension() {
        return extension;
    }

    public static void main(String[] args) {
        NodeMain.run(args, Selvedge::commandLine, Selvedge::answer);
    }

    /**
     * Returns an action that runs the command without starting picocli, which saves startup time.
     * Returns null if picocli must parse the arguments.
     */
    public static FastCliArguments.@Nullable Action answer(FastCliArguments question) {
        var lab = question.targetOptions().get("--lab");
        if (lab != null && !extension.labSelector(lab).isGiven()) {
            return null;
        }
        return question.command().equals("status")
                ? new StatusCommand().answer(question)
                : NodeMain.answer(question, new AuthorityClient(question));
    }

    /**
     * Builds the picocli command tree. If {@code args} start with a subcommand's name, only that
     * subcommand is created, which saves startup time.
     */
    public static CommandLine commandLine(String... args) {
        var names = new ArrayList<>(COMMAND_NAMES);
        names.addAll(extension.commands().names());
        var line = NodeMain.commandLine(new LazySubcommands(names, Selvedge::createCommand), args);
        line.getCommandSpec()
                .usageMessage()
                .footer("  selvedge status", "  selvedge doctor", "  selvedge help apply");
        extension.customizeHelp(line);
        return line;
    }

    private static Object createCommand(String name) {
        return switch (name) {
            case "apply" -> new AbstractRolloutCommand.Apply();
            case "authority" -> new AuthorityCommand();
            case "clean-nodes" -> new CleanNodesCommand();
            case "cluster" -> new ClusterCommand();
            case "cluster-info" -> new ClusterInfoCommand();
            case "man" -> new ManPageCommand();
            case "migrate" -> new MigrateCommand();
            case "completion" -> new CompletionCommand();
            case "connectivity" -> new ConnectivityCommand();
            case "console" -> new ConsoleCommand();
            case "convergence" -> new ConvergenceCommand(new AuthorityClient());
            case "delete" -> new AbstractRolloutCommand.Delete();
            case "describe" -> new DescribeCommand();
            case "diff" -> new DiffCommand();
            case "doctor" -> new DoctorCommand(new AuthorityClient());
            case "enroll" -> new EnrollCommand();
            case "explain" -> new ExplainCommand(new AuthorityClient());
            case "get" -> new GetCommand();
            case "history" -> new HistoryCommand();
            case "install" -> new InstallCommand();
            case "uninstall" -> new UninstallCommand();
            case "upgrade" -> new UpgradeCommand();
            case "invite" -> new InviteCommand();
            case "nodes" -> new NodesCommand();
            case "ping" -> new PingCommand(new AuthorityClient());
            case "plan" -> new PlanCommand();
            case "revoke" -> new RevokeCommand();
            case "resolve" -> new ResolveCommand(new AuthorityClient());
            case "dns-log" -> new DnsLogCommand();
            case "service" -> new ServiceCommand(new AuthorityClient());
            case "status" -> new StatusCommand();
            case "topology" -> new TopologyCommand();
            case "cds-keys" -> new CdsKeysCommand();
            case "validate" -> new ValidateCommand();
            case "why-not" -> new WhyNotCommand(new AuthorityClient());
            default -> extension.commands().factory().apply(name);
        };
    }
}
