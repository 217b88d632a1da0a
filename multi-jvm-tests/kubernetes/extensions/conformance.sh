# Adds the test images of the Kubernetes conformance suite, assembled from local programs, to each host.
# If RAW_SCTP is set, the program raw-sctp replaces the SCTP client and server of agnhost.
source "${BASH_SOURCE[0]%/*}/common.sh"

prepare() {
  expose_api_server
  local files=$lab/test-image program
  mkdir -p "$files"/root/{usr/{bin,sbin,lib,lib64},etc,tmp,uploads} && cd "$files/root" && chmod 1777 tmp
  for each in bin sbin lib lib64; do ln -s usr/$each $each; done
  cp "$("$checkout/multi-jvm-tests/kubernetes/binaries" agnhost)/agnhost" /bin/busybox .
  if [ -n "${RAW_SCTP-}" ]; then
    mv agnhost agnhost.upstream && cp "$("$checkout/multi-jvm-tests/kubernetes/binaries" raw-sctp)/raw-sctp" agnhost
  fi
  for program in bash curl dig getent nc.openbsd ip; do
    program="$(command -v $program)" && cp "$program" usr/bin
    ldd "$program" | grep -oP '/\S+' | xargs cp -L --parents -t .
  done
  ln -s nc.openbsd usr/bin/nc && ln -s bash usr/bin/sh
  for each in $(./busybox --list); do [ -e "usr/bin/$each" ] || ln -s /busybox "usr/bin/$each"; done
  echo 'root:x:0:0::/:/bin/sh' >etc/passwd && echo 'hosts: files dns' >etc/nsswitch.conf
  tar -cf ../layer.tar . && cd .. && rm -r root
  image_config '"/agnhost"' '"pause"' >agnhost.json
  image_config '' '"sleep", "infinity"' >tools.json
  cat >manifest.json <<END
[{"Config": "agnhost.json", "Layers": ["layer.tar"],
  "RepoTags": ["registry.k8s.io/e2e-test-images/agnhost:2.45", "registry.k8s.io/e2e-test-images/agnhost:2.56"]},
 {"Config": "tools.json", "Layers": ["layer.tar"], "RepoTags": ["registry.k8s.io/e2e-test-images/jessie-dnsutils:1.7",
  "registry.k8s.io/e2e-test-images/busybox:1.37.0-1", "registry.k8s.io/pause:3.10.1"]}]
END
  tar -cf ../test-images.tar ./* && rm -r "$files"
}

image_config() {
  cat <<END
{"architecture": "$(dpkg --print-architecture)", "os": "linux", "config": {"Entrypoint": [$1], "Cmd": [$2], "Env": ["PATH=/usr/bin"]},
 "rootfs": {"type": "layers", "diff_ids": ["sha256:$(sha256sum layer.tar | cut -d' ' -f1)"]}}
END
}

run_node() {
  ctr -n k8s.io images import "$lab/test-images.tar"
  run_kubelet "$kubeconfig"
}
