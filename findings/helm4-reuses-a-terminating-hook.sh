#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# Helm 4.2.0: Without --wait, Helm applies a hook to the old object that it has just asked the API server to delete.
#
# The policy before-hook-creation deletes the previous object of a hook before Helm creates the new one. Helm 3.19.0
# waits until the old object is gone. Helm 4 does not, so a hook that terminates slowly, as a pod on an offline
# node does, is not created again. Here a finalizer delays the deletion, and the upgrade succeeds with a hook that is being deleted.
#
# > 3.19.0: release failed, hook is old, terminating
# > 4.2.0: release deployed, hook is new, terminating
set -euo pipefail
self=$(realpath "$0") folder=$(mktemp -d)
trap 'kill -9 $(jobs -p) 2>/dev/null; wait 2>/dev/null; rm -rf "$folder"' EXIT
cd "$folder"
get() { micromamba create -qy -r mamba -p "$folder/$1" --no-deps --override-channels -c conda-forge "${@:2}" >/dev/null; }
get kube etcd=3.4.16 kubernetes-server=1.34.3 kubernetes-client=1.34.3
for version in 3.19.0 4.2.0; do get $version kubernetes-helm=$version; done
export PATH=$folder/kube/bin:$PATH KUBECONFIG=$folder/kubeconfig HOME=$folder

etcd --listen-client-urls http://127.0.0.1:23791 --advertise-client-urls http://127.0.0.1:23791 \
  --listen-peer-urls http://127.0.0.1:23801 &>etcd.log &
openssl genrsa -out accounts.key 2048 2>/dev/null
echo 'finding,admin,1,system:masters' >tokens
kube-apiserver --etcd-servers http://127.0.0.1:23791 --bind-address 127.0.0.1 --secure-port 26443 --cert-dir certs \
  --advertise-address 192.0.2.1 --token-auth-file tokens --service-account-issuer test \
  --service-account-key-file accounts.key --service-account-signing-key-file accounts.key &>apiserver.log &
cat >kubeconfig <<'END'
{ apiVersion: v1, kind: Config, current-context: test,
  clusters: [{ name: test, cluster: { server: "https://127.0.0.1:26443", insecure-skip-tls-verify: true } }],
  users: [{ name: test, user: { token: finding } }],
  contexts: [{ name: test, context: { cluster: test, user: test } }] }
END
sed -i '1i ---' kubeconfig && chmod 600 kubeconfig
timeout 300 bash -c 'until kubectl get namespace default &>/dev/null; do sleep 2; done'

mkdir -p chart/templates
printf 'apiVersion: v2\nname: hooked\nversion: 1.0.0\n' >chart/Chart.yaml
cat >chart/templates/hook.yaml <<'END'
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  annotations: { helm.sh/hook: "pre-install,pre-upgrade", helm.sh/hook-delete-policy: before-hook-creation }
data: { run: {{ ternary "old" "new" .Release.IsInstall }} }
END
for version in 3.19.0 4.2.0; do
  name=helm${version%%.*} helm=$version/bin/helm
  $helm install $name chart >/dev/null
  kubectl patch configmap $name -p '{"metadata":{"finalizers":["example.com/slow"]}}' >/dev/null
  $helm upgrade $name chart --timeout 10s &>/dev/null || true
  echo "$version: release $($helm status $name | sed -n 's/^STATUS: //p'), hook is $(kubectl get configmap $name \
    -o 'go-template={{.data.run}}{{if .metadata.deletionTimestamp}}, terminating{{end}}')"
done >output
diff <(sed -n 's/^# > //p' "$self") output
