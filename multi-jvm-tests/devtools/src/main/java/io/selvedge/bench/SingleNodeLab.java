// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.LabSession;
import io.selvedge.lab.ProgressPrinter;
import io.selvedge.lab.ServiceExportManifests;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;

/**
 * The running lab {@code examples/single-node}, with an API server in each cluster.
 *
 * @param host the cluster whose CNI plugin is Selvedge
 * @param member the cluster that consists of one machine with Flannel
 */
record SingleNodeLab(Lab host, Lab member) {
    static final String EXAMPLE = "examples/single-node";
    static final String MEMBER_NODE = "till";

    private static final Duration IMPORT_TIMEOUT = Duration.ofHours(1);

    /** Measures something in the lab. */
    interface Experiment {
        List<Measurement> run(SingleNodeLab lab) throws IOException;
    }

    /** Starts the lab, joins the member, runs an experiment, and removes the lab. */
    static List<Measurement> run(
            GitCheckout build, Path manifests, ProgressPrinter progress, Experiment experiment) {
        try {
            build.lab(
                    "up",
                    "-f",
                    manifests.toString(),
                    "--kubernetes",
                    "--no-operator",
                    "--timeout=5m");
            var lab = LabSession.of(GitCheckout.LAB, progress).openClusters();
            return experiment.run(new SingleNodeLab(lab.host(), lab.cluster("shop")));
        } catch (IOException failure) {
            throw new LabException("the benchmark failed: " + failure, failure);
        } finally {
            build.removeLab();
        }
    }

    /** Creates the objects of the Services {@code PREFIX-from} to {@code PREFIX-(to - 1)}. */
    static void create(
            Lab cluster,
            String prefix,
            int from,
            int to,
            Function<ServiceExportManifests, String> manifests) {
        SyntheticServices.create(
                cluster, from, to, number -> manifests.apply(service(prefix, number)));
    }

    static ServiceExportManifests service(String prefix, int number) {
        return new ServiceExportManifests(prefix + "-" + number);
    }

    /** Waits until a cluster has a number of ServiceImports that are ready. */
    static void awaitImports(Lab cluster, int count) {
        Await.require(
                IMPORT_TIMEOUT,
                "%s did not import %d Services".formatted(cluster.name(), count),
                () -> {
                    // Listing thousands of objects more often would slow down the import.
                    Await.sleep(Duration.ofMillis(1_000 + 4L * count));
                    return cluster.runKubectl(
                                            "get",
                                            "serviceimports",
                                            "-ojsonpath={range .items[*]}{.status.conditions[0].status}{'\\n'}{end}")
                                    .lines()
                                    .filter("True"::equals)
                                    .count()
                            >= count;
                });
    }
}
