# shellcheck shell=bash
# Finds or installs a JDK and Debian packages. The caller sets $checkout.

# Without -u, because Bash 3.2 on macOS treats an empty array as unset.
set -eo pipefail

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

# Usage: require_root COMMAND
require_root() {
  if [[ $(uname) != Linux ]]; then
    die_with_alternatives "$1 needs Linux, and this host runs $(uname); use a Debian 13 VM"
  elif ! is_root; then
    die_with_alternatives "$1 creates network namespaces; run it as root, for example with sudo"
  fi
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
    /Library/Java/JavaVirtualMachines/*25*/Contents/Home "$conda_jdk/lib/jvm" ||
    use_jdk "$(readlink -f "$(command -v javac)" | sed 's|/bin/javac$||')"
}

apt_has_jdk() {
  has apt-cache && [[ -n $(apt-cache madison $jdk_package 2>/dev/null) ]]
}

print_jdk_commands() {
  # Debian 13 has the package even if its package lists have not been downloaded.
  if apt_has_jdk || grep -qsE '^(VERSION_CODENAME=trixie|ID=ubuntu)' /etc/os-release; then
    echo "apt-get update"
    echo "apt-get install -y $jdk_package"
  elif has apt-get; then
    echo "apt-get update"
    echo "apt-get install -y ca-certificates extrepo"
    echo "extrepo enable temurin"
    echo "apt-get update"
    echo "apt-get install -y temurin-25-jdk"
  elif has dnf; then
    echo "dnf install -y java-25-openjdk-devel"
  elif has zypper; then
    echo "zypper install -y java-25-openjdk-devel"
  elif has pacman; then
    echo "pacman -S jdk25-openjdk"
  elif has apk; then
    echo "apk add openjdk25-jdk"
  fi
}

die_without_jdk() {
  local commands
  commands=$(print_jdk_commands)
  if [[ $(uname) == Darwin ]]; then
    die $'a JDK 25 is required; set JAVA_HOME, or run:\n  brew install --cask temurin@25'
  elif [[ -z $commands ]]; then
    die "a JDK 25 is required; set JAVA_HOME to one, or install micromamba and try again"
  fi
  log "a JDK 25 is required; set JAVA_HOME, or run these commands as root:"
  echo "  ${commands//$'\n'/$'\n  '}" >&2
  exit 2
}

install_conda_jdk() {
  local certificates=${SSL_CERT_FILE:-/etc/ssl/certs/ca-certificates.crt}
  rm -rf "$conda_jdk"
  micromamba create -qy -p "$conda_jdk" --override-channels -c conda-forge openjdk=25 openssl >&2 ||
    die_without_jdk
  if [[ -r $certificates ]]; then # Maven must trust the host's CAs, such as that of a proxy.
    rm "$conda_jdk/lib/jvm/lib/security/cacerts" # It is a hard link into micromamba's cache.
    "$conda_jdk/bin/openssl" pkcs12 -export -nokeys -in "$certificates" -passout pass: \
      -jdktrust anyExtendedKeyUsage -certpbe NONE -nomac \
      -out "$conda_jdk/lib/jvm/lib/security/cacerts"
    chmod a+r "$conda_jdk/lib/jvm/lib/security/cacerts"
  fi
}

apt_get() {
  DEBIAN_FRONTEND=noninteractive apt-get -qq -o DPkg::Lock::Timeout=300 "$@"
}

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

# Usage: set_up [PACKAGE...]
# Installs a JDK and these Debian packages if they are missing, and sets JAVA_HOME.
set_up() {
  local missing=() package can_use_apt=no conda=''
  for package in "$@"; do
    if [[ $(dpkg-query -Wf '${db:Status-Status}' "$package" 2>&1) != installed* ]]; then
      missing+=("$package")
    fi
  done
  if [[ ${#missing[@]} == 0 ]] && find_jdk; then
    return
  fi

  if [[ $SELVEDGE_INSTALL != no ]] && has apt-get && is_root; then
    can_use_apt=yes
    apt_get update || log "apt-get update failed, so the package lists may be out of date"
  elif [[ ${#missing[@]} != 0 ]]; then
    die_without_packages "${missing[@]}"
  fi
  if ! find_jdk; then
    if [[ $can_use_apt == yes ]] && apt_has_jdk; then
      missing=("$jdk_package" "${missing[@]}")
    elif [[ $SELVEDGE_INSTALL != no ]] && has micromamba; then
      conda="OpenJDK 25 from conda-forge in $conda_jdk"
    else
      die_without_jdk
    fi
  fi

  log "installing $conda${conda:+${missing:+, and }}${missing:+the Debian packages }${missing[*]}"
  if [[ ${#missing[@]} != 0 ]]; then
    install_debian_packages "${missing[@]}"
  fi
  if [[ -n $conda ]]; then
    install_conda_jdk
  fi
  find_jdk || die_without_jdk
}

die_without_packages() {
  if has apt-get; then
    die_with_alternatives "packages are missing; run as root: apt-get install $*"
  fi
  die_with_alternatives "this command needs Debian or Ubuntu, with the packages $*"
}

# Usage: set_up_lab COMMAND [ARGUMENT...]
# Installs everything that a command needs to start a lab.
set_up_lab() {
  local packages=("${lab_packages[@]}" "${plugin_packages[@]}")
  require_root "./selvedge $1"
  case " $* " in
    *" --kubelet "*) packages+=("${kubelet_packages[@]}") ;;
    " soak "*) packages+=(gnuplot-nox) ;;
    " bench dns "*) packages+=(dnsperf knot unbound) ;;
    " bench throughput "*) packages+=(ethtool iperf3 nebula strongswan-swanctl) ;;
  esac
  set_up "${packages[@]}"
}
