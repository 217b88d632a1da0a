# shellcheck shell=bash
# Starts the Java command line from target/dist. Needs setup.sh and build.sh.

# The most common requests for help need no build. CommandsTest keeps these files up to date.
exit_with_stored_help() {
  local help=$checkout/multi-jvm-tests/devtools/src/main/help
  case $1 in
    '' | help | -h | --help) is_up_to_date || exec cat "$help/selvedge.txt" ;;
    'test -h' | 'test --help' | 'help test') is_up_to_date || exec cat "$help/test.txt" ;;
  esac
}

exec_java() {
  local java=("$JAVA_HOME/bin/java" "@$dist/cli.jvmoptions")
  java+=("-Dselvedge.dist=$dist" "-Dselvedge.program=${0##*/}")
  if [[ $OSTYPE == darwin* ]]; then # cli.jvmoptions names the selector of Linux.
    java+=(-Djava.nio.channels.spi.SelectorProvider=sun.nio.ch.KQueueSelectorProvider)
  fi
  if [[ -t 1 ]]; then
    java+=("-Dselvedge.columns=$(terminal_width)")
  fi
  if [[ $1 == simulate ]]; then
    java+=("-Dselvedge.commit=$(git -C "$checkout" describe --always --dirty 2>/dev/null || true)")
  fi
  if [[ $1 == simulate || "$1 $2" == "bench fleet" ]]; then # These run many nodes in one JVM.
    java+=(-XX:-UseSerialGC -XX:+UseParallelGC -XX:TieredStopAtLevel=4 -XX:MaxRAMPercentage=70)
  fi
  if [[ $1 == soak || $1 == bench || "$1 $2" == "node uninstall" ]]; then
    java+=(--enable-native-access=ALL-UNNAMED) # The class archive cannot be used with this option.
  elif [[ -e $dist/cli.jsa ]] && has_archives cli; then
    java+=("-XX:SharedArchiveFile=$dist/cli.jsa")
  fi
  java+=(-cp "$dist/edge.jar:$dist/selvedge.jar:$dist/dev/devtools.jar")
  java+=(io.selvedge.devtools.DevTools "$@")

  if [[ $# == 3 && "$1 $2" == "node --config" ]]; then # Use the JVM command of the systemd unit.
    local node_command
    node_command=$("${java[@]}" --print)
    mapfile -t java <<<"$node_command"
    export MALLOC_ARENA_MAX=1
  fi
  exec "${java[@]}"
}

# Prints the number of columns, or 0 if standard error is not a terminal.
terminal_width() {
  local size
  if size=$(stty size <&2 2>/dev/null); then
    echo "${COLUMNS:-${size#* }}"
  else
    echo 0
  fi
}
