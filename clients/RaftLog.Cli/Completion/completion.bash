# Completion of raftlog for bash.
_raftlog() {
  local -a words
  local word typed="" line=${COMP_LINE:0:COMP_POINT}

  # COMP_WORDS is cut at colons, too, which would tear host:port apart.
  read -ra words <<<"$line"
  if [[ $line != *[[:space:]] ]]; then
    typed=${words[${#words[@]} - 1]}
    unset "words[${#words[@]} - 1]"
  fi

  COMPREPLY=()
  while IFS= read -r word; do
    # Bash replaces only what is behind the last colon.
    COMPREPLY+=("${word#"${typed%"$2"}"}")
  done < <("$1" __suggest "${words[@]:1}" ":$typed" 2>/dev/null)
}
complete -o default -F _raftlog raftlog
