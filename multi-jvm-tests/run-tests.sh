# shellcheck shell=bash
# The command `./selvedge test`. The launcher sources this file, which uses its functions and exits the process.
# A group is a JUnit tag on a test class; `unit` is every class without one. TESTING.md describes the groups.
default_groups=(unit kernel postgres apiserver simulator packaging demo)
full_groups=(slow cluster kubernetes lab search)

full='' only='' seed='' checks=yes properties=()
parse_options() {
  while [ $# -gt 0 ]; do
    case $1 in
      --full) full=yes ;;
      --skip-checks) checks='' ;;
      --only=* | --seed=*) set -- "${1%%=*}" "${1#*=}" "${@:2}"; continue ;;
      --only) [ -z "$only" ] || die "--only can be given once"
        only=${2-}; [[ $only = [A-Za-z]* ]] || die "--only needs the name of a group or a test class"; shift ;;
      --seed) seed=${2-}; [[ $seed =~ ^[1-9][0-9]{0,8}$ ]] || die "--seed needs a number from 1 to 999999999"; shift ;;
      -D?*) properties+=("$1") ;;
      *) die "test does not take '$1'; see './selvedge test --help'" ;;
    esac
    shift
  done
}

test_sources() { find "$here" -name target -prune -o -path '*/src/test/java/*' "$@" -print | sort; }
sources_of() { test_sources -name '*.java' | xargs -d '\n' grep -l "^@Tag(\"$1\")"; } # the test classes of a group
is_in() { [[ " ${*:2} " = *" $1 "* ]]; }

# Prints the module that runs a test class. The acceptance module runs the IT classes of modules without Failsafe.
module_of() {
  local module=${1%%/src/test/*}
  [[ $1 != *IT.java ]] || grep -q maven-failsafe-plugin "$module/pom.xml" || module=$here/multi-jvm-tests/acceptance
  echo "${module#"$here"/}"
}

# Sets `groups`, the groups that take part, and two lists of Maven arguments: `modules` to build and `selection` of tests.
select_tests() {
  local file class=${only%%#*} unit=none integration=none
  modules=()
  if [ -z "$only" ] && [ -n "$full" ]; then
    groups=("${default_groups[@]}" "${full_groups[@]}") selection=()
  elif [ -z "$only" ]; then
    groups=("${default_groups[@]}") selection=("-Dtest.groups=!($(IFS='|' && echo "${full_groups[*]}"))")
  elif [ "$only" = unit ]; then
    groups=(unit) selection=("-Dtest.groups=none()")
  elif is_in "$only" "${default_groups[@]}" "${full_groups[@]}"; then
    modules=(-am -pl "$(sources_of "$only" | while read -r file; do module_of "$file"; done | sort -u | paste -sd ,)")
    groups=("$only") selection=("-Dtest.groups=$only")
  else
    file="$(test_sources -name "${class##*.}.java" | sed -n 1p)"
    [ -n "$file" ] || die "there is no test group or class named '$class'; the groups are: ${default_groups[*]} ${full_groups[*]}"
    if [[ $file = *IT.java ]]; then integration=$only; else unit=$only; fi
    mapfile -t groups < <(sed -n 's/^@Tag("\(.*\)")$/\1/p' "$file")
    modules=(-am -pl "$(module_of "$file")")
    selection=("-Dtest=$unit" "-Dit.test=$integration" -D{surefire,failsafe}.failIfNoSpecifiedTests=false)
  fi
}

# Prints what did not run, the ten slowest classes and the totals. Fails if a test failed or none ran.
summarize() {
  local group file
  if [ -z "$full$only" ]; then
    printf '\nLeft out at this level (./selvedge test --full, or --only GROUP):\n'
    for group in "${full_groups[@]}"; do
      printf '  %-11s %s\n' "$group" "$(sources_of "$group" | sed 's,.*/,,; s,\.java$,,' | sort | paste -sd ' ' | fold -sw 86 | sed '2,$s/^/              /')"
    done
  fi
  for file in "$here"/target/not-{here,run}; do
    [ ! -e "$file" ] || { printf '\nNot run on this host:\n'; sort -u "$file" | sed 's/^/  /'; }
  done
  awk -v seconds=$SECONDS -v code="${codes[2]}" -v checks="${checks:+${codes[1]}}" -v replay="./selvedge test${full:+ --full}${properties[*]:+ ${properties[*]}} --seed $seed --only" '
    /\[[A-Z]+\] Tests run: / {
      sub(/.*\] Tests run:/, "- Tests run:"); gsub(/,/, "")
      if (/ -- in /) {
        class = $NF; sub(/.*\./, "", class); sub(/\$.*/, "", class)
        time[class] += $13
        if ($6 + $8 > 0) broken[class]
      } else { run += $4; failed += $6 + $8; skipped += $10 }
    }
    END {
      for (class in time) if (!classes++) print "\nSlowest test classes:"
      fflush()
      slowest = "sort -rn | sed -n 1,10p"
      for (class in time) printf "  %6.1f s  %s\n", time[class], class | slowest
      close(slowest)
      for (class in broken) printf "%s  %s %s\n", replays++ ? "" : "\nTo run a failed class again with the same seed:\n", replay, class
      if (code != 0) print "\nMaven stopped at a failure, so later modules did not run. Its full output is in target/test.log."
      else if (run == skipped) print "\nNo test ran."
      print "\nStatic checks: " (checks == "" ? "skipped" : checks == 0 ? "passed" : "FAILED; the errors are above and in target/checks.log")
      printf "Total: %d classes in %d min %02d s\n", classes, seconds / 60, seconds % 60
      printf "%d passed, %d failed, %d skipped\n", run - failed - skipped, failed, skipped
      exit code != 0 || checks + 0 != 0 || failed > 0 || run == skipped
    }' "$here/target/test.log"
}

parse_options "${args[@]:1}"
select_tests
[[ -n $seed || -z $full && $only != search ]] || seed=$(((RANDOM << 15 | RANDOM) % 999999999 + 1))
seed=${seed:-1}
[ -z "$full" ] || selection+=(-Dselvedge.test.full=true -Dlab.forks=2)
packages+=(postgresql xinetd zsh fish)
if is_in slow "${groups[@]}"; then # for docs/build and deploy/cli/build
  packages+=(python3-venv unzip)
  command -v npm >/dev/null || packages+=(npm)
fi
if is_in lab "${groups[@]}" || is_in kubernetes "${groups[@]}"; then
  packages+=(unbound prometheus ipset tayga "${kubelet_packages[@]}")
  selection+=("-Dlab.archives=cli node cloud questions")
fi
if is_in lab "${groups[@]}"; then # for ConsoleIT
  packages+=(chromium chromium-driver fonts-inter)
fi
install_packages

# Only --full compiles Kubernetes. The binaries are fetched while Maven compiles; tests that lack them are reported as not run.
[ -n "$full" ] || export SELVEDGE_KUBERNETES=packaged
programs=()
! is_in kubernetes "${groups[@]}" || programs=(coredns kubelet helm3 helm4)
fetch_kubernetes() { [ -n "$only" ] || nice "$here/multi-jvm-tests/kubernetes/binaries" "${programs[@]}" >/dev/null || true; }

# Static checks take eight times as long as compiling. They run at a low priority, while tests wait for timers.
run_checks() {
  [ -n "$checks" ] || return 0
  renice -n 10 -p $BASHPID >/dev/null
  maven checks.log checking test-compile "${modules[@]}" >&2
}
run_tests() {
  maven test.log compiling -Dquick verify "${modules[@]}" "${selection[@]}" "-Dselvedge.test.seed=$seed" "${properties[@]}" ||
    { [ -z "$checks" ] || progress "the tests failed; the summary follows when the static checks have finished"; return 1; }
}

if [ -n "$full" ]; then level=full; else level=default; fi
progress "running ${only:-the $level level} with seed $seed"
touch "$here/target/started"
rm -f "$here"/target/not-{run,here}
"$here/mvnw" -v >/dev/null # downloads Maven once; .mvn/maven.config makes the two processes lock the repository
# The pipeline passes no data. It runs the three jobs at the same time, so that Ctrl-C stops all of them.
codes=(0 0 0) code=0
fetch_kubernetes | run_checks | run_tests || codes=("${PIPESTATUS[@]}")
summarize || code=1
# In CI, skipped Kubernetes tests are a failure, unless the binaries cannot be installed on this host.
if [[ -n ${CI-} && -e $here/target/not-run ]] && { [ -n "$full" ] || command -v micromamba >/dev/null; }; then
  log "failing, because CI is set and Kubernetes tests did not run"; code=1
fi
exit $code
