// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.FabricApi;
import io.selvedge.cli.support.JsonView;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.Table;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code selvedge doctor}: how nodes fare by their own checks. */
@Command(
        name = "doctor",
        description = {
            "Ask all nodes how they fare by their own checks, and list what is wrong (!), and what carries",
            "but not as planned (-); on an edge, of its own node. Ends with 1 when something is wrong."
        },
        footer = {"  selvedge doctor", "  selvedge doctor -o json"})
public final class DoctorCommand implements Callable<Integer> {
    @Spec private CommandSpec spec = CommandSpec.create();
    @Mixin private final FabricApi api;
    @Mixin private OutputOption output = new OutputOption();

    public DoctorCommand(FabricApi api) {
        this.api = api;
    }

    @Override
    public Integer call() throws IOException {
        var answer = new JsonView(api.ask("checks", new LinkedHashMap<>()));
        var nodes = answer.objects("nodes");
        var problems = answer.texts("problems");
        output.print(spec.commandLine().getOut(), () -> text(nodes, problems), answer::fields);
        return (problems.isEmpty() && nodes.stream().allMatch(DoctorCommand::isWell)
                        ? ExitCode.DONE
                        : ExitCode.FAILED)
                .code();
    }

    private static boolean isWell(JsonView node) {
        return node.text("health").equals("carries") && node.flag("current");
    }

    private static String text(List<JsonView> nodes, List<String> problems) {
        var table = new Table("NODE", "HEALTH", "TUNNELS", "RECORDS");
        var wrong = new StringBuilder();
        for (var node : nodes) {
            var name = node.text("node");
            var problem = node.text("problem");
            table.row(
                    name,
                    node.text("health"),
                    problem.isEmpty()
                            ? "%d of %d carry"
                                    .formatted(node.number("carrying"), node.number("tunnels"))
                            : "",
                    problem.isEmpty() ? node.flag("current") ? "held" : "behind" : "");
            wrong.append(problem.isEmpty() ? "" : "! %s%n".formatted(problem));
            if (problem.isEmpty() && !node.flag("current")) {
                wrong.append(
                        "! %s: it has yet to hear of the latest records, as for seconds after each change%n"
                                .formatted(name));
            }
            node.texts("wrong").forEach(each -> wrong.append("! %s: %s%n".formatted(name, each)));
            node.texts("weak").forEach(each -> wrong.append("- %s: %s%n".formatted(name, each)));
        }
        long well = nodes.stream().filter(DoctorCommand::isWell).count();
        problems.forEach(each -> wrong.append("! %s%n".formatted(each)));
        return "%s%s%d of %d nodes are well%s%n"
                .formatted(
                        table,
                        wrong,
                        well,
                        nodes.size(),
                        problems.isEmpty()
                                ? ""
                                : ", and not all that is wanted counts; see: selvedge get");
    }
}
