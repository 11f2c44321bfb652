#compdef raftlog
# Completion of raftlog for zsh.
_raftlog() {
  local -a found
  found=(${(f)"$(${(Q)words[1]} __suggest "${(@Q)words[2,CURRENT-1]}" ":$PREFIX" 2>/dev/null)"})
  if (( $#found )); then compadd -a found; else _files; fi
}

# As a file in fpath this is the function itself; otherwise it is sourced.
if [[ $funcstack[1] == _raftlog ]]; then _raftlog "$@"; else compdef _raftlog raftlog; fi
