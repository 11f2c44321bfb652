# Completion of raftlog for fish.
function __raftlog_suggest
    set -l words (commandline -opc)
    set -l typed (commandline -ct)
    set -l program $words[1]
    set -e words[1]
    set -l found ($program __suggest $words ":$typed" 2>/dev/null)
    if set -q found[1]
        printf '%s\n' $found
    else
        __fish_complete_path "$typed"
    end
end
complete -c raftlog -f -a '(__raftlog_suggest)'
