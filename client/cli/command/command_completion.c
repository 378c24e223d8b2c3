//  command_completion: prints scripts that let shells complete the command lines of stint
//  SPDX-License-Identifier: MPL-2.0

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "client/cli/call/command_call.h"
#include "client/cli/command/complete.h"

//  Each script calls "stint completion words" with the words of the command line, up to the
//  one that is completed. The programs stint-worker and stint-broker have no tables in
//  stint, so their help comes on standard input.

static const char s_bash [] =
    "#  bash completion for stint, stint-worker, stint-data, stint-broker, stint-web, "
    "stint-door\n"
    "_stint ()\n"
    "{\n"
    "    local word current=${COMP_WORDS[COMP_CWORD]}\n"
    "    [ \"$current\" != = ] || current=\n"
    "    COMPREPLY=()\n"
    "    while IFS=$'\\t' read -r word _; do\n"
    "        case $word in\n"
    "            :files) compopt -o filenames; word=-f ;;\n"
    "            :folders) compopt -o filenames; word=-d ;;\n"
    "            :programs) compopt -o filenames; word=-c ;;\n"
    "            *) printf -v word %q \"$word\"; COMPREPLY+=(\"$word\"); continue ;;\n"
    "        esac\n"
    "        mapfile -t -O \"${#COMPREPLY[@]}\" COMPREPLY < <(compgen \"$word\" -- "
    "\"$current\")\n"
    "    done < <({ [ \"${1##*/}\" = stint ] || \"$1\" --help; } 2> /dev/null |\n"
    "        stint completion words \"${COMP_WORDS[@]:0:COMP_CWORD+1}\" 2> /dev/null)\n"
    "}\n"
    "complete -F _stint stint stint-worker stint-data stint-broker stint-web stint-door\n";

static const char s_zsh [] =
    "#compdef stint stint-worker stint-data stint-broker stint-web stint-door\n"
    "#  zsh completion for stint, stint-worker, stint-data, stint-broker, stint-web, "
    "stint-door\n"
    "_stint ()\n"
    "{\n"
    "    local line\n"
    "    local -a found\n"
    "    for line in \"${(@f)$({ [[ ${words[1]:t} = stint ]] || $words[1] --help; } 2> "
    "/dev/null |\n"
    "        stint completion words \"${(@)words[1,CURRENT]}\" 2> /dev/null)}\"; do\n"
    "        case $line in\n"
    "            '') ;;\n"
    "            :files) _files ;;\n"
    "            :folders) _files -/ ;;\n"
    "            :programs) _command_names -e ;;\n"
    "            *) line=${line//\\\\/\\\\\\\\}\n"
    "               found+=(\"${${line%%$'\\t'*}//:/\\\\:}:${line#*$'\\t'}\") ;;\n"
    "        esac\n"
    "    done\n"
    "    (( ! $#found )) || _describe stint found\n"
    "}\n"
    "if [ \"$funcstack[1]\" = _stint ]; then _stint \"$@\"; else compdef _stint stint "
    "stint-worker stint-data "
    "stint-broker stint-web stint-door; fi\n";

static const char s_fish [] =
    "#  fish completion for stint, stint-worker, stint-data, stint-broker, stint-web, "
    "stint-door\n"
    "function __stint_complete\n"
    "    set -l words (commandline -opc) (commandline -ct)\n"
    "    set -l help\n"
    "    string match -qr '(^|/)stint$' -- $words[1]; or set help ($words[1] --help 2> "
    "/dev/null)\n"
    "    for line in (string join \\n -- $help | stint completion words $words 2> "
    "/dev/null)\n"
    "        switch $line\n"
    "            case :files\n"
    "                __fish_complete_path (commandline -ct)\n"
    "            case :folders\n"
    "                __fish_complete_directories (commandline -ct)\n"
    "            case :programs\n"
    "                __fish_complete_command\n"
    "            case '*'\n"
    "                echo $line\n"
    "        end\n"
    "    end\n"
    "end\n"
    "for program in stint stint-worker stint-data stint-broker stint-web stint-door\n"
    "    complete -c $program -f -a '(__stint_complete)'\n"
    "end\n";

static int
s_on_completion (command_call_t *call)
{
    const char *what = call->words [0];
    if (strcmp (what, "words") == 0)
        complete_print (call, call->words + 1, call->count - 1);
    else if (call->count > 1)
        return command_fail (COMMAND_USAGE, "as in: stint completion bash",
                             "completion: \"%s\" is an unexpected argument",
                             call->words [1]);
    else if (strcmp (what, "bash") == 0)
        fputs (s_bash, stdout);
    else if (strcmp (what, "zsh") == 0)
        fputs (s_zsh, stdout);
    else if (strcmp (what, "fish") == 0)
        fputs (s_fish, stdout);
    else
        return command_fail (COMMAND_USAGE, "shells: bash, zsh, fish",
                             "completion: no script for \"%s\"", what);
    return command_finish (COMMAND_OK);
}

const command_t command_completion = {
    .name = "completion",
    .arguments = "bash|zsh|fish",
    .summary = "print a shell completion script",
    .text = "Add one of these lines to your shell's startup file:\n\n"
            "    source <(stint completion bash)        in ~/.bashrc\n"
            "    source <(stint completion zsh)         in ~/.zshrc, after compinit\n"
            "    stint completion fish | source         in ~/.config/fish/config.fish\n",
    .words_min = 1,
    .words_max = INT_MAX,
    .takes_program = true,
    .alone = true,
    .run = s_on_completion,
};
