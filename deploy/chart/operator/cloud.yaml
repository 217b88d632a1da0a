# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors

# Connectors, and other nodes that hold the authority, as pods: each runs what /etc/selvedge/node.conf of its
# host says. The chart fills it in, and the operator makes all other pods of it.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: cloud
  namespace: selvedge
  labels: { app.kubernetes.io/name: selvedge }
spec:
  updateStrategy: { type: OnDelete } # the operator knows when a node can spare its pod
  selector:
    matchLabels: { app.kubernetes.io/name: selvedge, app.kubernetes.io/component: cloud, selvedge.io/placement: DaemonSet }
  template:
    metadata:
      labels: { app.kubernetes.io/name: selvedge, app.kubernetes.io/component: cloud, selvedge.io/placement: DaemonSet }
    spec:
      serviceAccountName: cloud
      automountServiceAccountToken: true
      priorityClassName: system-node-critical
      hostNetwork: true
      hostPID: true # the IKE daemons outlive the pod, and the next one adopts them
      enableServiceLinks: false
      tolerations: [{ operator: Exists }]
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
            - matchExpressions: [{ key: node-role.kubernetes.io/connector, operator: Exists }]
            - matchExpressions: [{ key: node-role.kubernetes.io/selvedge-authority, operator: Exists }]
      initContainers:
      - name: strongswan
        image: selvedge-strongswan
        imagePullPolicy: IfNotPresent
        securityContext: # root, to whom the host's folder of plugins belongs
          { runAsUser: 0, runAsGroup: 0, readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts:
        - { name: strongswan, mountPath: /strongswan }
        - { name: plugins, mountPath: /opt/cni/bin }
      containers:
      - name: node
        image: selvedge-cloud
        imagePullPolicy: IfNotPresent # whatever its tag, a node that is cut off starts
        securityContext: # for the mount of namespaces; its entrypoint keeps five capabilities
          { privileged: true, runAsUser: 0, runAsGroup: 0, readOnlyRootFilesystem: true }
        resources: { requests: { cpu: 50m, memory: 128Mi } }
        terminationMessagePolicy: FallbackToLogsOnError
        env:
        - { name: SELVEDGE_NODE, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
        - { name: SELVEDGE_COMPONENT, valueFrom: { fieldRef: { fieldPath: "metadata.labels['app.kubernetes.io/component']" } } }
        ports: # by which scheduler and kubelet refuse a second one on a node
        - { name: ike, containerPort: 4500, hostPort: 4500, protocol: UDP }
        readinessProbe:
          httpGet: { host: 127.0.0.1, port: 7950, path: /readyz }
          timeoutSeconds: 5
        volumeMounts:
        - { name: settings, mountPath: /etc/selvedge }
        - { name: state, mountPath: /var/lib/selvedge }
        - { name: boot, mountPath: /run/selvedge }
        - { name: conflists, mountPath: /etc/cni/net.d }
        - { name: plugins, mountPath: /opt/cni/bin }
        - { name: leases, mountPath: /var/lib/cni/networks }
        - { name: namespaces, mountPath: /run/netns, mountPropagation: Bidirectional }
        - { name: cgroups, mountPath: /host/cgroup }
        - { name: strongswan, mountPath: /usr/lib/ipsec }
        - { name: tmp, mountPath: /tmp }
      volumes:
      - { name: strongswan, emptyDir: {} }
      - { name: tmp, emptyDir: {} }
      - { name: settings, hostPath: { path: /etc/selvedge, type: DirectoryOrCreate } }
      - { name: state, hostPath: { path: /var/lib/selvedge, type: DirectoryOrCreate } }
      - { name: boot, hostPath: { path: /run/selvedge, type: DirectoryOrCreate } }
      - { name: conflists, hostPath: { path: /etc/cni/net.d, type: DirectoryOrCreate } }
      - { name: plugins, hostPath: { path: /opt/cni/bin, type: DirectoryOrCreate } }
      - { name: leases, hostPath: { path: /var/lib/cni/networks, type: DirectoryOrCreate } }
      - { name: namespaces, hostPath: { path: /run/netns, type: DirectoryOrCreate } }
      - { name: cgroups, hostPath: { path: /sys/fs/cgroup, type: Directory } }
