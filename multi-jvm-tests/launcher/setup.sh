# shellcheck shell=bash
# Finds or installs a JDK and Debian packages. The caller sets $checkout.

launcher=$checkout/multi-jvm-tests/launcher
dist=$checkout/target/dist
lab_packages=(
  charon-systemd libcharon-extra-plugins libstrongswan-standard-plugins
  bind9-dnsutils conntrack containernetworking-plugins fping iproute2 iptables iputils-ping
  nftables procps socat util-linux
)
plugin_packages=(dpkg-dev gcc libc6-dev libssl-dev)
kubelet_packages=(binutils busybox-static containerd jq runc unzip)
jdk_package=openjdk-25-jdk-headless
conda_jdk=${XDG_CACHE_HOME:-$HOME/.cache}/selvedge/openjdk-25

log() {
  echo "selvedge: $*" >&2
}

die() {
  log "$*"
  exit 2
}

has() {
  command -v "$1" >/dev/null
}

is_root() {
  [[ $(id -u) == 0 ]]
}

# Usage: contains_any "WORD..." ARGUMENT...
# Succeeds if an argument equals one of the space-separated words.
contains_any() {
  local argument
  for argument in "${@:2}"; do
    if [[ $argument != *" "* && " $1 " == *" $argument "* ]]; then
      return 0
    fi
  done
  return 1
}

die_with_alternatives() {
  log "$*"
  cat >&2 <<END
These commands need only a JDK 25, and no root access:
  ./selvedge simulate           # simulate a fleet of edges
  ./selvedge test --only unit   # run the unit tests
END
  exit 2
}

# Sets JAVA_HOME to the first directory that contains a JDK 25.
use_jdk() {
  local home
  for home in "$@"; do
    if [[ -x $home/bin/javac ]] && grep -qs '^JAVA_VERSION="25[."]' "$home/release"; then
      export JAVA_HOME=$home
      return 0
    fi
  done
  return 1
}

find_jdk() {
  use_jdk "$JAVA_HOME" /usr/lib{,64}/jvm/*25* "$HOME"/.sdkman/candidates/java/25* \
    /Library/Java/JavaVirtualMachines/*25*/Contents/Home "$conda_jdk/home" ||
    use_jdk "$(readlink -f "$(command -v javac)" | sed 's|/bin/javac$||')"
}

apt_has_jdk() {
  # Debian 13 has the package even if its package lists have not been downloaded.
  grep -qsx VERSION_CODENAME=trixie /etc/os-release ||
    [[ -n $(apt-cache madison $jdk_package 2>/dev/null) ]]
}

print_jdk_advice() {
  echo "a JDK 25 is required; set JAVA_HOME, or install one:"
  if apt_has_jdk || grep -qsx ID=ubuntu /etc/os-release; then
    echo "  sudo apt-get update"
    echo "  sudo apt-get install -y $jdk_package"
  elif has apt-get; then
    echo "  sudo apt-get update"
    echo "  sudo apt-get install -y ca-certificates extrepo"
    echo "  sudo extrepo enable temurin"
    echo "  sudo apt-get update"
    echo "  sudo apt-get install -y temurin-25-jdk"
  elif has dnf; then
    echo "  sudo dnf install -y java-25-openjdk-devel"
  elif has brew; then
    echo "  brew install --cask temurin@25"
  else
    echo "  micromamba create -y -n jdk -c conda-forge openjdk=25"
    echo "  micromamba activate jdk"
  fi
}

die_without_jdk() {
  local advice
  advice=$(print_jdk_advice)
  if is_root; then
    advice=${advice//sudo /}
  fi
  die "$advice"
}

# Usage: die_without_packages PACKAGE...
die_without_packages() {
  if [[ $SELVEDGE_INSTALL == no ]] && ! find_jdk; then
    log "$(print_jdk_advice)"
  fi
  if ! has apt-get; then
    die_with_alternatives "this command needs Debian or Ubuntu, with the packages $*"
  elif [[ $SELVEDGE_INSTALL == no ]]; then
    die_with_alternatives "packages are missing; as root, run: apt-get install $*"
  fi
  die_with_alternatives "run this command as root, so that it can install the packages $*"
}

install_conda_jdk() {
  local certificates=${SSL_CERT_FILE:-/etc/ssl/certs/ca-certificates.crt}
  rm -rf "$conda_jdk"
  micromamba create -qy -p "$conda_jdk" --override-channels -c conda-forge openjdk=25 openssl >&2 ||
    die_without_jdk
  if [[ -r $certificates ]]; then # Maven must trust the host's CAs, such as that of a proxy.
    "$conda_jdk/bin/openssl" pkcs12 -export -nokeys -in "$certificates" -passout pass: \
      -jdktrust anyExtendedKeyUsage -certpbe NONE -nomac -out "$conda_jdk/cacerts" ||
      die "failed to copy the CA certificates of $certificates to the JDK"
    mv "$conda_jdk/cacerts" "$conda_jdk/lib/jvm/lib/security/cacerts"
  fi
  ln -s lib/jvm "$conda_jdk/home" # An interrupted installation lacks this link.
}

apt_get() {
  DEBIAN_FRONTEND=noninteractive apt-get -qq -o DPkg::Lock::Timeout=300 "$@"
}

# Runs in a subshell, whose end removes policy-rc.d.
install_debian_packages() (
  # Prevents the packages from starting their daemons, such as strongSwan and PostgreSQL.
  if [[ ! -e /usr/sbin/policy-rc.d ]]; then
    trap 'rm -f /usr/sbin/policy-rc.d' EXIT
    printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d
    chmod +x /usr/sbin/policy-rc.d
  fi
  if ! output=$(apt_get install -y --no-install-recommends "$@" 2>&1 </dev/null); then
    tail -n 20 <<<"$output" >&2
    die "apt-get failed to install $*; correct the error above, and try again"
  fi
)

may_use() {
  [[ $SELVEDGE_INSTALL != no ]] && has "$1"
}

# Usage: set_up [PACKAGE...]
# Installs these Debian packages and a JDK if they are missing, and sets JAVA_HOME.
set_up() {
  local missing=() package
  for package in "$@"; do
    if [[ $(dpkg-query -Wf '${db:Status-Status}' "$package" 2>&1) != installed* ]]; then
      missing+=("$package")
    fi
  done
  if [[ ${#missing[@]} != 0 ]] || ! find_jdk; then
    install_missing "${missing[@]}"
    find_jdk || die_without_jdk
  fi
}

# Usage: install_missing [PACKAGE...]
install_missing() {
  local can_use_apt=no
  if may_use apt-get && is_root; then
    can_use_apt=yes
    apt_get update || log "apt-get update failed, so the package lists may be out of date"
  elif [[ $# != 0 ]]; then
    die_without_packages "$@"
  fi

  if find_jdk; then
    log "installing the Debian packages $*"
    install_debian_packages "$@"
  elif [[ $can_use_apt == yes ]] && apt_has_jdk; then
    log "installing the Debian packages $jdk_package $*"
    install_debian_packages $jdk_package "$@"
  elif may_use micromamba; then
    log "installing OpenJDK 25 from conda-forge in $conda_jdk${1:+, and the Debian packages $*}"
    [[ $# == 0 ]] || install_debian_packages "$@"
    install_conda_jdk
  else
    die_without_jdk
  fi
}

# Usage: set_up_as_root PACKAGE...
set_up_as_root() {
  if [[ $(uname) != Linux ]]; then
    die_with_alternatives "this command needs Linux, such as a virtual machine with Debian 13"
  fi
  set_up "$@"
  if ! is_root; then
    die_with_alternatives "run this command as root: sudo JAVA_HOME=$JAVA_HOME ./selvedge ..."
  fi
}

# Usage: set_up_lab COMMAND [ARGUMENT...]
# Installs everything that a command needs to start a lab.
set_up_lab() {
  local packages=("${lab_packages[@]}" "${plugin_packages[@]}")
  case " $* " in
    *" --kubelet "*) packages+=("${kubelet_packages[@]}") ;;
    " soak "*) packages+=(gnuplot-nox openssl postgresql) ;;
    " bench failover "*) packages+=("${kubelet_packages[@]}" openssl postgresql) ;;
    " bench dns "*) packages+=(dnsperf knot unbound) ;;
    " bench weak-links "*) packages+=(iperf3) ;;
    " bench throughput "*) packages+=(ethtool iperf3 nebula strongswan-swanctl) ;;
  esac
  set_up_as_root "${packages[@]}"
}
