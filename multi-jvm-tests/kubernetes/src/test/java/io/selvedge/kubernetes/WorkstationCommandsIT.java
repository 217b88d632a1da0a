// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.cli.Selvedge;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests the commands of a workstation against a real API server that has no kubelets. */
@Tag("kubernetes")
class WorkstationCommandsIT {
    @RegisterExtension static final KubernetesServer KUBERNETES = new KubernetesServer();

    private static final String OBJECTS =
            """
            apiVersion: selvedge.io/v1alpha1
            kind: Fabric
            metadata: { name: beijing }
            spec:
              clusterCIDRs: [10.244.0.0/16]
              serviceCIDRs: [10.96.0.0/16]
              fabricCIDR: 100.71.0.0/16
              podPools: [{ cidr: 10.244.128.0/17, maskSize: 24 }]
              connectors: [{ node: cloud1, publicAddresses: [203.0.113.9] }]
            ---
            apiVersion: v1
            kind: Node
            metadata: { name: cloud1 }
            ---
            apiVersion: v1
            kind: Pod
            metadata:
              name: cloud-1
              namespace: selvedge
              labels: { app.kubernetes.io/component: cloud, selvedge.io/placement: DaemonSet }
            spec: { nodeName: cloud1, serviceAccountName: cloud, containers: [{ name: node, image: cloud }] }
            """;

    private static final String MANIFESTS =
            """
            apiVersion: fabedge.io/v1alpha1
            kind: Community
            metadata: { name: line-1 }
            spec: { members: [beijing.edge1, beijing.edge2] }
            ---
            apiVersion: networking.k8s.io/v1
            kind: NetworkPolicy
            metadata: { name: db }
            spec: { podSelector: {} }
            """;

    @TempDir Path directory;

    @BeforeAll
    static void deploy() throws IOException {
        ChartDeployer.apply(KUBERNETES.get());
        KUBERNETES.get().apply(OBJECTS);
        kubectl(
                "patch -n selvedge pod cloud-1 --subresource=status -p {\"status\":{\"phase\":\"Running\"}}");
    }

    @Test
    void appliesAndDeletesObjectsWithTheUsersPermissions() throws Exception {
        var file = directory.resolve("objects.yaml");
        Files.writeString(file, MANIFESTS.replace("podSelector", "podSelecter"));
        assertThat(selvedge(4, "apply -f " + file))
                .contains("NetworkPolicy/default/db", "podSelecter");
        Files.writeString(file, MANIFESTS);
        assertThat(selvedge(0, "apply --dry-run -f " + file))
                .contains("would apply Community/line-1");
        assertThat(kubectl("get communities -o name")).isBlank();

        assertThat(selvedge(0, "apply -f " + file))
                .contains("Community/line-1 created", "NetworkPolicy/default/db created")
                .contains("warning: the authority cannot check");
        Files.writeString(file, MANIFESTS.replace("edge2", "edge3"));
        assertThat(selvedge(0, "apply -f " + file)).contains("line-1 configured", "db unchanged");

        assertThat(selvedge(5, "delete community line-1 line-2")).contains("line-2 not found");
        assertThat(selvedge(4, "delete fabric beijing")).contains("uninstall");
        assertThat(kubectl("get communities -o yaml")).contains("beijing.edge3");
        assertThat(selvedge(0, "-n selvedge delete community line-1")).contains("line-1 deleted");
        assertThat(selvedge(0, "delete netpol db")).contains("NetworkPolicy/default/db deleted");
        assertThat(kubectl("get communities,networkpolicies -o name")).isBlank();
    }

    @Test
    void usesTheNamespaceOfTheOptionOrTheContext() throws Exception {
        kubectl("create namespace shop");
        var config = Files.copy(KUBERNETES.get().kubeconfig(), directory.resolve("shop"));
        kubectl("config set-context --current --namespace=shop --kubeconfig=" + config);
        var policy = MANIFESTS.substring(MANIFESTS.indexOf("---"));
        var file = Files.writeString(directory.resolve("policy.yaml"), policy);
        var inShop = "--kubeconfig " + config;
        assertThat(selvedge(0, inShop + " apply -f " + file))
                .contains("using the context", "NetworkPolicy/shop/db created");
        assertThat(selvedge(0, inShop + " apply -n selvedge -f " + file))
                .contains("NetworkPolicy/selvedge/db created");
        assertThat(selvedge(0, inShop + " delete netpol db")).contains("shop/db deleted");
        kubectl("delete -n selvedge networkpolicy db");

        Files.writeString(
                file,
                "{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {new: label}}}\n"
                        + policy.replace("db }", "db, namespace: shop }")
                                .replace("podSelector", "podSelecter"));
        assertThat(selvedge(2, "apply -n other -f " + file)).contains("not in the namespace other");
        assertThat(selvedge(4, "apply -f " + file)).contains("podSelecter");
        assertThat(kubectl("get namespaces -l new -o name")).isBlank();
    }

    @Test
    void deletesNodeOnlyAfterConfirmation() throws Exception {
        KUBERNETES.get().apply("apiVersion: v1\nkind: Node\nmetadata: { name: edge9 }\n");
        assertThat(selvedge(2, "delete node edge9"))
                .contains("add --yes to delete Node/edge9 in the context");
        assertThat(selvedge(0, "delete node edge9 --yes")).contains("Node/edge9 deleted");
    }

    @Test
    void explainsForbiddenExecAndListsNodesThatCannotBeReached() throws Exception {
        kubectl("create -n selvedge serviceaccount viewer");
        kubectl("create -n selvedge role viewer --verb=list --resource=pods");
        kubectl(
                "create -n selvedge rolebinding viewer --role=viewer --serviceaccount=selvedge:viewer");
        kubectl("create clusterrole viewer --verb=list --resource=fabrics.selvedge.io");
        kubectl(
                "create clusterrolebinding viewer --clusterrole=viewer --serviceaccount=selvedge:viewer");
        assertThat(
                        selvedge(
                                4,
                                "status --kubeconfig "
                                        + KUBERNETES.get().kubeconfigOf("selvedge", "viewer")))
                .contains("permission denied", "pods/exec");

        var bundle = directory.resolve("bundle.zip");
        assertThat(selvedge(0, "support-bundle --to " + bundle))
                .contains("could not collect nodes/cloud1/")
                .doesNotContain("could not collect kubernetes/");
        try (var zip = new ZipFile(bundle.toFile())) {
            assertThat(zip.getInputStream(zip.getEntry("kubernetes/fabrics.json")))
                    .asString(StandardCharsets.UTF_8)
                    .contains("100.71.0.0/16");
        }
    }

    /** Runs the CLI in a new JVM, whose default kubeconfig is the administrator's. */
    private String selvedge(int expectedCode, String line)
            throws IOException, InterruptedException {
        var command = new ArrayList<String>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of("-XX:TieredStopAtLevel=1", "-Dselvedge.program=kubectl-selvedge"));
        command.addAll(
                List.of("-cp", System.getProperty("java.class.path"), Selvedge.class.getName()));
        command.addAll(List.of(line.split(" ", -1)));
        var builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment()
                .put(
                        "KUBECONFIG",
                        directory.resolve("missing") + ":" + KUBERNETES.get().kubeconfig());
        var process = builder.start();
        var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isEqualTo(expectedCode);
        return output;
    }

    private static String kubectl(String line) throws IOException {
        return KUBERNETES.get().kubectl(line.split(" ", -1));
    }
}
