#compdef selvedge
# Completion of selvedge for zsh. Source this script after compinit, or save it as _selvedge in a directory of $fpath.
_selvedge() {
  local -a lines candidates
  local line
  lines=("${(@f)$(${(Q)~words[1]} __complete "${(@Q)words[2,CURRENT-1]}" "${(Q)PREFIX}" 2>/dev/null)}")
  for line in "${(@)lines[1,-2]}"; do
    candidates+=("${${line//:/\\:}/$'\t'/:}")
  done
  (( ! $#candidates )) || { _describe selvedge candidates && return }
  [[ $lines[-1] = :0 ]] && { compset -P '-*='; _files }
}
if [[ $funcstack[1] = _selvedge ]]; then _selvedge "$@"; else compdef _selvedge selvedge; fi
