import { Argument } from "@commander-js/extra-typings";
import { type AnyCommand, createCommand } from "../../command/command.ts";
import { print, printJson } from "../../terminal/stdout.ts";

/**
 * The completion script of each shell. The scripts ask the binary for candidates, so they stay valid when commands
 * change.
 */
const SCRIPTS = {
  bash: `# Tab completion of cell for bash: source <(cell completions bash)
_cell() {
  local kind="" line
  COMPREPLY=()
  # The line as it was typed: bash splits words at "=" and ":", cell does not.
  while IFS=$'\\t' read -r line _; do
    if [[ -z $kind ]]; then kind=$line; else COMPREPLY+=("$line"); fi
  done < <("$1" __complete line "\${COMP_LINE:0:COMP_POINT}" "$COMP_WORDBREAKS" 2>/dev/null)
  [[ $kind == files ]] && compopt -o default
  [[ \${#COMPREPLY[@]} -eq 1 && \${COMPREPLY[0]} == *[=/] ]] && compopt -o nospace
  return 0
}
complete -F _cell cell
`,
  zsh: `#compdef cell
# Tab completion of cell for zsh: source <(cell completions zsh)
_cell() {
  local -a reply values shown
  local value text
  # Names may have new lines in them: what is answered ends with NULs.
  reply=("\${(@0)$("\${words[1]}" __complete zsh "\${(@)words[2,CURRENT]}" 2>/dev/null)}")
  for value text in "\${(@)reply[2,-1]}"; do
    [[ -n $value ]] && values+=("$value") shown+=("$text")
  done
  if (( \${#values} == 1 )) && [[ \${values[1]} == *[=/] ]]; then
    compadd -S '' -a values
  elif (( \${#values} )); then
    compadd -l -d shown -a values
  fi
  [[ \${reply[1]} == files ]] && _files
}
if [[ $funcstack[1] == _cell ]]; then _cell "$@"; else compdef _cell cell; fi
`,
  fish: `# Tab completion of cell for fish: cell completions fish | source
function __cell_complete
  set -l words (commandline -opc)
  set -l word (commandline -ct | string unescape | string collect)
  # Names may have new lines in them: what is answered ends with NULs.
  set -l reply ($words[1] __complete fish $words[2..-1] "$word" 2>/dev/null | string split0)
  if set -q reply[2]
    printf '%s\\0' $reply[2..-1]
  end
  if test "$reply[1]" = files
    __fish_complete_path (commandline -ct) | string join0
  end
end
complete -c cell -f -a '(__cell_complete | string split0)'
`,
} as const;

const SHELLS = Object.keys(SCRIPTS) as (keyof typeof SCRIPTS)[];

/** `cell completions` */
export function command(): AnyCommand {
  return createCommand("completions", {
    description: "Print the tab completion of commands, options, services, methods and their arguments.",
    examples: [
      ["source <(cell completions bash)", "in ~/.bashrc"],
      ["source <(cell completions zsh)", "in ~/.zshrc, after compinit"],
      ["cell completions fish | source", "in ~/.config/fish/config.fish"],
    ],
  })
    .addArgument(new Argument("<shell>", "which shell").choices(SHELLS))
    .option("--json", "print { shell, script }")
    .action((shell, { json }) => json ? printJson({ shell, script: SCRIPTS[shell] }) : print(SCRIPTS[shell]));
}
