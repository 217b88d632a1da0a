# shellcheck shell=bash
# The command `./selvedge test`. The launcher sources this file, which uses its functions and exits the process.
# It selects and builds the test classes, and passes them to the TestRunner of the testkit module.
# A group is a JUnit tag on a test class; `unit` is every class without one. TESTING.md describes the groups.
default_groups=(unit kernel postgres apiserver simulator packaging demo)
full_groups=(slow cluster kubernetes lab search)

full='' only='' seed='' properties=()
parse_options() {
  while [ $# -gt 0 ]; do
    case $1 in
      --full) full=yes ;;
      --only=* | --seed=*) set -- "${1%%=*}" "${1#*=}" "${@:2}"; continue ;;
      --only) [ -z "$only" ] || die "--only can be given once; separate several names with commas"
        only=${2-}; [[ $only =~ ^[A-Za-z][A-Za-z0-9_.#,]*$ ]] || die "--only needs the name of a group or a test class"; shift ;;
      --seed) seed=${2-}; [[ $seed =~ ^[1-9][0-9]{0,8}$ ]] || die "--seed needs a number from 1 to 999999999"; shift ;;
      -D?*) properties+=("$1") ;;
      *) die "test does not take '$1'; see './selvedge test --help'" ;;
    esac
    shift
  done
}

is_in() { [[ " ${*:2} " = *" $1 "* ]]; }
list_classes() { # prints the group, the name and the source file of every test class
  find . -name target -prune -o -name '.?*' -prune -o -regextype posix-extended \
    -regex '.*/src/test/java/.*(Test|IT|Properties|Simulation)\.java' -printf '%P\0' | xargs -0 awk '
    FNR == 1 { group[FILENAME] = "unit" }
    /^@Tag\("/ && !/"alone"/ { split($0, parts, "\""); group[FILENAME] = parts[2] }
    END { for (file in group) { name = file; gsub(/.*\/|\.java$/, "", name); print group[file], name, file } }'
}

# Sets `sources`, the files to run with an optional #method, and their `groups` and `modules`.
select_tests() {
  local classes names name class group file method
  local -A used_groups=() used_modules=()
  classes="$(list_classes)" sources=()
  IFS=', ' read -ra names <<<"${only:-${default_groups[*]}${full:+ ${full_groups[*]}}}"
  for name in "${names[@]}"; do
    class=${name%%#*} && method=${name#"$class"} class=${class##*.}
    is_in "$name" "${default_groups[@]}" "${full_groups[@]}" || [[ $classes = *" $class "* ]] ||
      die "there is no test group or class named '$class'; the groups are: ${default_groups[*]} ${full_groups[*]}"
    while read -r group _ file; do
      sources+=("$file$method") used_groups[$group]=1 used_modules[${file%%/src/test/*}]=1
    done < <(awk -v name="$class" '$1 == name || $2 == name' <<<"$classes")
  done
  groups=("${!used_groups[@]}") modules=("${!used_modules[@]}")
  [ ${#sources[@]} -gt 0 ] || die "no test class is in '$only'"
}

cd "$here" || exit
parse_options "${args[@]:1}"
select_tests
[[ -n $seed || -z $full && ,$only, != *,search,* ]] || seed=$(((RANDOM << 15 | RANDOM) % 999999999 + 1))
seed=${seed:-1}
replay="./selvedge test${full:+ --full}${properties[*]:+ ${properties[*]@Q}} --seed $seed --only"

packages+=(postgresql xinetd zsh fish "${plugin_packages[@]}") archives=() programs=()
if is_in slow "${groups[@]}"; then # for docs/build, deploy/cli/build, deploy/images/build and libFuzzer
  packages+=(python3-venv unzip binutils clang libclang-rt-dev)
  command -v npm >/dev/null || packages+=(npm)
fi
if is_in lab "${groups[@]}" || is_in kubernetes "${groups[@]}"; then # The default level uses no class archives, like a first demo.
  packages+=(unbound prometheus ipset tayga "${kubelet_packages[@]}") archives=(cli node cloud)
fi
! is_in lab "${groups[@]}" || packages+=(chromium chromium-driver fonts-inter gnuplot-nox) # for ConsoleIT and SoakIT
[[ ,${only:-${full:+kubernetes}}, != *,kubernetes,* ]] || programs=(coredns kubelet kube-proxy helm3 helm4 containerd multus) # Single classes fetch their own.
install_packages

staged='' # The tests of two modules start nodes from target/dist.
[[ ! ${modules[*]} =~ multi-jvm-tests/(acceptance|kubernetes) ]] || staged=yes modules+=(multi-jvm-tests/devtools)

fetch_kubernetes() {
  ! { is_in apiserver "${groups[@]}" || is_in kubernetes "${groups[@]}"; } || multi-jvm-tests/kubernetes/binaries "${programs[@]}" >/dev/null
}
build_tests() {
  maven build.log compiling -Dquick -DskipTests --fail-at-end -am -pl "$(IFS=, && echo "${modules[*]}")" package
}

if [ -n "$full" ]; then level=full; else level=default; fi
progress "running ${only:-the $level level} with seed $seed"
# The pipeline passes no data. It runs both jobs at the same time, so that Ctrl-C stops both.
codes=(0 0) code=0
exec 9>target/lock; flock 9; touch target/started
fetch_kubernetes 9>&- | build_tests || codes=("${PIPESTATUS[@]}")
[ "${codes[1]}" = 0 ] || { log "the build failed, so no test ran; Maven's full output is in target/build.log"; exit 1; }
[ -z "$staged" ] || { stage; archive "${archives[@]}"; }
esp_plugin
exec 9>&-
if [ "${codes[0]}" != 0 ]; then
  ! is_in kubernetes "${groups[@]}" || die "the kubernetes group cannot run without the binaries"
  # The apiserver group is skipped. In CI that is a failure, unless this host cannot install the binaries.
  [ -z "${CI-}" ] || ! command -v micromamba >/dev/null || code=1
fi

rm -rf target/test-logs
[ -n "$full$only" ] || log "only --full runs these groups: ${full_groups[*]}"
columns=0; [ ! -t 2 ] || { (:); columns=${COLUMNS:-80}; } # running a subshell makes bash set COLUMNS
"$JAVA_HOME/bin/java" -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp multi-jvm-tests/testkit/target/quick/target/classes \
  "-Drunner.columns=$columns" "-Drunner.elapsed=$SECONDS" "-Drunner.replay=$replay" io.selvedge.testkit.runner.TestRunner \
  "-Dselvedge.test.seed=$seed" ${full:+-Dselvedge.test.full=true} "${properties[@]}" "${sources[@]}" || exit
[ $code = 0 ] || log "failing, because CI is set and the Kubernetes binaries could not be installed"
exit $code
