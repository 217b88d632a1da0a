// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.kubernetes;

import java.util.ArrayList;
import java.util.List;

/**
 * Builds the command lines for the components of a test Kubernetes control plane, which must be run
 * in the cluster's directory. RBAC and bound service account tokens are enabled, and anonymous
 * access is disabled. etcd does not fsync, so its data survives a process restart but not a host
 * crash.
 */
public record ControlPlaneCommands(
    KubernetesBinaries programs, ControlPlaneFiles cluster, int etcdPort) {
  /** The data directory of etcd, relative to the cluster's directory. */
  public static final String ETCD_DATA_DIR = "store";

  /**
   * The audit log file, which contains one JSON line for each request by a service account in the
   * namespace {@code selvedge}.
   */
  public static final String AUDIT_LOG = "audit.log";

  private static final String HOST = "127.0.0.1";
  private static final String SERVICE_CIDR_FLAG = "--service-cluster-ip-range=10.96.0.0/16";

  public List<String> etcd() {
    var clients = "http://%s:%d".formatted(HOST, etcdPort);
    return command(
        "etcd",
        "--data-dir=" + ETCD_DATA_DIR,
        "--listen-client-urls=" + clients,
        "--advertise-client-urls=" + clients,
        "--listen-peer-urls=http://%s:0".formatted(HOST),
        "--unsafe-no-fsync",
        "--log-level=error");
  }

  public List<String> apiServer() {
    return command(
        "kube-apiserver",
        "--etcd-servers=http://%s:%d".formatted(HOST, etcdPort),
        "--bind-address=" + HOST,
        "--advertise-address=" + HOST,
        "--endpoint-reconciler-type=none",
        "--secure-port=" + cluster.port(),
        "--tls-cert-file=" + ControlPlaneFiles.SERVER,
        "--tls-private-key-file=" + ControlPlaneFiles.SERVER_KEY,
        "--client-ca-file=" + ControlPlaneFiles.CA,
        "--service-account-issuer=https://kubernetes.default.svc",
        "--service-account-key-file=" + ControlPlaneFiles.TOKENS_PUBLIC_KEY,
        "--service-account-signing-key-file=" + ControlPlaneFiles.TOKENS_KEY,
        SERVICE_CIDR_FLAG,
        "--authorization-mode=Node,RBAC",
        "--enable-admission-plugins=NodeRestriction",
        "--anonymous-auth=false",
        "--allow-privileged=true",
        "--feature-gates=RelaxedServiceNameValidation=true", // This feature gate is enabled
        // by default
        // from Kubernetes 1.36.
        "--kubelet-preferred-address-types=InternalIP",
        "--audit-policy-file=" + ControlPlaneFiles.AUDIT_POLICY,
        "--audit-log-path=" + AUDIT_LOG,
        "--profiling=false");
  }

  /**
   * Returns the command line of the controller manager.
   *
   * @param nodeLifecycle whether to run the controllers that mark Nodes without heartbeats as
   *     Unknown and evict their pods; false for a cluster without kubelets
   */
  public List<String> controllers(boolean nodeLifecycle) {
    return command(
        "kube-controller-manager",
        "--kubeconfig=" + cluster.kubeconfig(ControlPlaneFiles.CONTROLLERS),
        "--secure-port=0",
        "--leader-elect=false",
        "--use-service-account-credentials=true",
        "--service-account-private-key-file=" + ControlPlaneFiles.TOKENS_KEY,
        "--root-ca-file=" + ControlPlaneFiles.CA,
        "--cluster-signing-cert-file=" + ControlPlaneFiles.CA,
        "--cluster-signing-key-file=" + ControlPlaneFiles.CA_KEY,
        "--allocate-node-cidrs=true",
        "--cluster-cidr=10.244.0.0/16",
        SERVICE_CIDR_FLAG,
        nodeLifecycle
            ? "--controllers=*"
            : "--controllers=*,-node-lifecycle-controller,-taint-eviction-controller");
  }

  public List<String> scheduler() {
    return command(
        "kube-scheduler",
        "--kubeconfig=" + cluster.kubeconfig(ControlPlaneFiles.SCHEDULER),
        "--secure-port=0",
        "--leader-elect=false");
  }

  /** Returns the command line that runs kubectl as cluster administrator. */
  public List<String> kubectl(List<String> arguments) {
    var command = command("kubectl", "--kubeconfig=" + cluster.kubeconfig(ControlPlaneFiles.ADMIN));
    command.addAll(arguments);
    return command;
  }

  private List<String> command(String program, String... flags) {
    var command = new ArrayList<>(List.of(programs.path(program)));
    command.addAll(List.of(flags));
    return command;
  }
}
