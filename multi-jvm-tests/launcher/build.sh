# shellcheck shell=bash
# Builds the project into target/dist, from which commands and lab nodes run. Needs setup.sh.

progress() {
  log "$(printf '[%d:%02d]' $((SECONDS / 60)) $((SECONDS % 60))) $*"
}

# Runs Maven, which prints only its warnings, its errors and the modules that it compiles.
maven() {
  local logger=-Dorg.slf4j.simpleLogger
  "$checkout/mvnw" -B -T 2 -f "$checkout" \
    "$logger.defaultLogLevel=warn" \
    "$logger.showThreadName=true" \
    "$logger.log.org.codehaus.plexus.compiler=info" \
    "$logger.log.org.apache.maven.plugins.dependency=error" \
    "$@" >&2
}

# Usage: exec_profile PROFILE MODULE [OPTION...]
exec_profile() {
  cd "$checkout" || exit
  exec ./mvnw -B -q -Dquick -P "$1" -pl "$2" -am "${@:3}" process-test-classes
}

# Waits for other builds of this checkout. Call it in a subshell, whose end releases the lock.
lock_build() {
  if ! mkdir -p "$checkout/target" || [[ ! -w $checkout/target ]]; then
    die "$checkout/target belongs to another user; use another clone, or change its owner"
  fi
  exec 9>"$checkout/target/lock"
  if has flock; then # macOS lacks it.
    flock 9
  fi
  touch "$checkout/target/started" # The script "stage" gives this time to the build.
}

is_up_to_date() {
  local inputs
  inputs=(
    "$checkout"/{.mvn,deploy/chart,deploy/units} "$launcher/stage"
    "$checkout"/{.,*,*/*}/pom.xml "$checkout"/{cluster-core,actors,dns,*/*}/src/main
    "$checkout"/node-runtime/cli/src/build
    "$checkout"/node-runtime/drivers/src/test/java/io/selvedge/{disk,driver/memory}
  )
  [[ -e $dist/stamp && -z $(find "${inputs[@]}" -newer "$dist/stamp" -print -quit) ]]
}

# Usage: build_if_needed [ARCHIVE...]
build_if_needed() {
  if is_up_to_date; then
    if has_archives "$@" || [[ ! -w $dist ]]; then
      return
    fi
  fi
  (
    lock_build
    if ! is_up_to_date; then
      progress "building; Maven first downloads the libraries that are missing"
      maven -Dquick -Dmaven.test.skip=true -pl multi-jvm-tests/devtools -am package ||
        die "the build failed"
      "$launcher/stage"
      progress "built"
    fi
    record_archives "$@"
  )
}

# NAME.jsa.jvm identifies the JVM that has tried to record the class archive NAME.jsa. No other JVM
# can use the archive.
has_archives() {
  local name
  for name in "$@"; do
    cmp -s "$JAVA_HOME/release" "$dist/$name.jsa.jvm" || return
  done
}

record_archives() {
  local name missing=()
  for name in "$@"; do
    has_archives "$name" || missing+=("$name")
  done
  if [[ ${#missing[@]} == 0 ]]; then
    return
  fi
  progress "recording class archives for a faster start (once per build): ${missing[*]}"
  "$dist/archive" "${missing[@]}" ||
    log "could not record a class archive, so JVMs start more slowly; see target/dist/train.log"
  for name in "${missing[@]}"; do
    cat "$JAVA_HOME/release" >"$dist/$name.jsa.jvm"
  done
}

# Gives lab nodes the ESP plugin. If its build fails with a message, they use libipsec.
build_esp_plugin() {
  local plugin
  mkdir -p "$dist"
  if plugin=$("$checkout/node-runtime/esp-plugin/build"); then
    install -C -m 644 "$plugin" "$dist"
  else
    rm -f "$dist/libstrongswan-selvedge-esp.so"
  fi
}
