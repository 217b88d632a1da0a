// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.bench.BenchCommand;
import io.selvedge.cli.node.ConvergenceCommand;
import io.selvedge.cli.node.DoctorCommand;
import io.selvedge.cli.node.ExplainCommand;
import io.selvedge.cli.node.FastPathArgs;
import io.selvedge.cli.node.NamedCommands;
import io.selvedge.cli.node.NodeMain;
import io.selvedge.cli.node.PingCommand;
import io.selvedge.cli.node.QueriesCommand;
import io.selvedge.cli.node.ResolveCommand;
import io.selvedge.cli.node.ServiceCommand;
import io.selvedge.cli.node.WhyNotCommand;
import io.selvedge.lab.LabCommand;
import io.selvedge.lab.demo.DemoCommand;
import io.selvedge.sim.SimulateCommand;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;

/** The command {@code selvedge} of a checkout: what the host of a node has, and the rest. */
public final class Selvedge {
    private static final List<String> NAMES =
            List.of(
                    "apply",
                    "authority",
                    "bench",
                    "build",
                    "cluster-info",
                    "completion",
                    "convergence",
                    "delete",
                    "demo",
                    "diff",
                    "doctor",
                    "enrol",
                    "explain",
                    "fuzz",
                    "get",
                    "history",
                    "images",
                    "invite",
                    "lab",
                    "manual",
                    "migrate",
                    "mutations",
                    "nodes",
                    "package",
                    "ping",
                    "plan",
                    "revoke",
                    "service",
                    "resolve",
                    "queries",
                    "simulate",
                    "status",
                    "test",
                    "topology",
                    "train-keys",
                    "validate",
                    "why-not");

    private Selvedge() {}

    public static void main(String[] args) {
        NodeMain.run(args, Selvedge::commandLine, Selvedge::answer);
    }

    static FastPathArgs.@Nullable Answer answer(FastPathArgs question) {
        return question.command().equals("status")
                ? new StatusCommand().answer(question)
                : NodeMain.answer(question, new AuthorityClient(question));
    }

    static CommandLine commandLine(String... args) {
        var line = NodeMain.commandLine(new NamedCommands(NAMES, Selvedge::make), args);
        line.getCommandSpec()
                .usageMessage()
                .footer(
                        "  selvedge lab up -f examples/demo",
                        "  selvedge doctor",
                        "  selvedge help lab");
        return line;
    }

    private static Object make(String name) {
        return switch (name) {
            case "apply" -> new RolloutCommand.Apply();
            case "authority" -> new AuthorityCommand();
            case "bench" -> new BenchCommand();
            case "build" -> new LauncherCommand.BuildCheckout();
            case "cluster-info" -> new ClusterInfoCommand();
            case "images" -> new LauncherCommand.BuildImages();
            case "manual" -> new ManualCommand();
            case "migrate" -> new MigrateCommand();
            case "package" -> new LauncherCommand.BuildPackage();
            case "completion" -> new CompletionCommand();
            case "convergence" -> new ConvergenceCommand(new AuthorityClient());
            case "delete" -> new RolloutCommand.Delete();
            case "demo" -> new DemoCommand();
            case "diff" -> new DiffCommand();
            case "doctor" -> new DoctorCommand(new AuthorityClient());
            case "enrol" -> new EnrolCommand();
            case "explain" -> new ExplainCommand(new AuthorityClient());
            case "fuzz" -> new LauncherCommand.RunFuzz();
            case "get" -> new GetCommand();
            case "history" -> new HistoryCommand();
            case "invite" -> new InviteCommand();
            case "lab" -> new LabCommand();
            case "mutations" -> new LauncherCommand.RunMutations();
            case "nodes" -> new NodesCommand();
            case "ping" -> new PingCommand(new AuthorityClient());
            case "plan" -> new PlanCommand();
            case "revoke" -> new RevokeCommand();
            case "resolve" -> new ResolveCommand(new AuthorityClient());
            case "queries" -> new QueriesCommand();
            case "service" -> new ServiceCommand(new AuthorityClient());
            case "simulate" -> new SimulateCommand();
            case "status" -> new StatusCommand();
            case "test" -> new LauncherCommand.RunTests();
            case "topology" -> new TopologyCommand();
            case "train-keys" -> new CdsKeysCommand();
            case "validate" -> new ValidateCommand();
            case "why-not" -> new WhyNotCommand(new AuthorityClient());
            default -> throw NamedCommands.unknown(name);
        };
    }
}
