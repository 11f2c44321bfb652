# Completion of raftlog for bash.
_raftlog() {
  local -a words
  local word typed="" line=${COMP_LINE:0:COMP_POINT}

  # COMP_WORDS also splits at colons, which would break host:port.
  read -ra words <<<"$line"
  if [[ $line != *[[:space:]] ]]; then
    typed=${words[${#words[@]} - 1]}
    unset "words[${#words[@]} - 1]"
  fi

  COMPREPLY=()
  while IFS= read -r word; do
    # Bash replaces only the text after the last colon.
    COMPREPLY+=("${word#"${typed%"$2"}"}")
  done < <("$1" __suggest "${words[@]:1}" ":$typed" 2>/dev/null)
}
complete -o default -F _raftlog raftlog
