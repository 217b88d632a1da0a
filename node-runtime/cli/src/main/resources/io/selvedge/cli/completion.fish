# Completion of selvedge for fish. Source this script, or save it as ~/.config/fish/completions/selvedge.fish.
function __selvedge_complete
    set -l words (commandline -opc)
    set -l word (commandline -ct)
    set -l lines ($words[1] __complete $words[2..] "$word" 2>/dev/null)
    string match -v -r '^:\d+$' -- $lines
    if test "$lines[-1]" = :0
        set -l option (string match -r -- '^-[^=]*=' "$word")
        printf '%s\n' "$option"(__fish_complete_path (string replace -r -- '^-[^=]*=' '' "$word"))
    end
end
complete -c selvedge -e
complete -c selvedge -f -a '(__selvedge_complete)'
