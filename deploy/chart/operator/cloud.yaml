# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors

# Runs connectors and other authority nodes as pods, each configured by /etc/selvedge/node.conf on
# its host. The chart completes this template, and the operator derives all other pods from it.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: cloud
  namespace: selvedge
  labels: { app.kubernetes.io/name: selvedge }
spec:
  updateStrategy: { type: OnDelete } # the operator decides when a pod can be replaced safely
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
      hostPID: true # the IKE daemons outlive the pod, and the next pod adopts them
      enableServiceLinks: false
      tolerations: [{ operator: Exists }]
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
            - matchExpressions:
              - { key: node-role.kubernetes.io/connector, operator: Exists }
              - { key: node-role.kubernetes.io/connector, operator: NotIn, values: [agent] }
            - matchExpressions:
              - { key: node-role.kubernetes.io/selvedge-authority, operator: Exists }
              - { key: node-role.kubernetes.io/connector, operator: NotIn, values: [agent] }
      initContainers:
      - name: strongswan
        image: selvedge-strongswan
        imagePullPolicy: IfNotPresent
        securityContext: # root, which owns the host's CNI plugin directory
          { runAsUser: 0, runAsGroup: 0, readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: { drop: [ALL] },
            seccompProfile: { type: RuntimeDefault } }
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts:
        - { name: strongswan, mountPath: /strongswan }
        - { name: plugins, mountPath: /opt/cni/bin }
      containers:
      - name: node
        image: selvedge-cloud
        imagePullPolicy: IfNotPresent # lets a disconnected node start, regardless of the tag
        securityContext: # needed to mount namespaces; the entrypoint drops all but five capabilities
          { privileged: true, runAsUser: 0, runAsGroup: 0, readOnlyRootFilesystem: true }
        resources: { requests: { cpu: 50m, memory: 128Mi } }
        terminationMessagePolicy: FallbackToLogsOnError
        env:
        - { name: SELVEDGE_NODE, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
        - { name: SELVEDGE_COMPONENT, valueFrom: { fieldRef: { fieldPath: "metadata.labels['app.kubernetes.io/component']" } } }
        ports: # the host port prevents a second Selvedge pod on the same node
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
        - { name: strongswan, mountPath: /usr/lib/ipsec, readOnly: true }
        - { name: tmp, mountPath: /tmp }
      volumes: # only hostPath, because each start of KubeEdge's EdgeCore empties all other volumes
      - { name: strongswan, hostPath: { path: /var/lib/selvedge-pod/strongswan, type: DirectoryOrCreate } }
      - { name: tmp, hostPath: { path: /var/lib/selvedge-pod/tmp, type: DirectoryOrCreate } }
      - { name: settings, hostPath: { path: /etc/selvedge, type: DirectoryOrCreate } }
      - { name: state, hostPath: { path: /var/lib/selvedge, type: DirectoryOrCreate } }
      - { name: boot, hostPath: { path: /run/selvedge, type: DirectoryOrCreate } }
      - { name: conflists, hostPath: { path: /etc/cni/net.d, type: DirectoryOrCreate } }
      - { name: plugins, hostPath: { path: /opt/cni/bin, type: DirectoryOrCreate } }
      - { name: leases, hostPath: { path: /var/lib/cni/networks, type: DirectoryOrCreate } }
      - { name: namespaces, hostPath: { path: /run/netns, type: DirectoryOrCreate } }
      - { name: cgroups, hostPath: { path: /sys/fs/cgroup, type: Directory } }
