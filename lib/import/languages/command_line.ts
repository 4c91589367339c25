import type { Command } from "./recipe.ts";

/** Matches the syntax that only a shell understands. */
const SHELL_SYNTAX = /[$`\\|&;<>()*?~#\n]|^\w+=/;
/** Matches a command that the shell runs itself, so that no program has its name. */
const SHELL_COMMAND = /^(?:[!.:]|cd|command|eval|exec|exit|export|set|trap|ulimit|umask|unset)(?:\s|$)/;
/** Matches the parts of a line in which spaces and operators separate nothing. */
const QUOTED = /\\.|'[^']*'|"(?:\\.|[^"\\])*"|\$\{[^{}]*\}|\$\([^()]*\)/gs;
const WORD = /(?:[^\s"']|"[^"]*"|'[^']*')+/g;

/** Splits a command line into words, or passes it to `sh` if it needs a shell. */
export function commandOf(line: string): Command {
  const unquoted = line.trim().replace(/'[^']*'|"[^"$`\\]*"/g, "");
  if (!SHELL_SYNTAX.test(unquoted) && !SHELL_COMMAND.test(line.trim()) && !/["']/.test(unquoted)) {
    return (line.match(WORD) ?? []).map((word) => word.replace(/"([^"]*)"|'([^']*)'/g, "$1$2"));
  }
  return ["sh", "-c", withExec(line)];
}

/** Removes the comment at the end of a command line, and the spaces around the rest. */
export function withoutComment(line: string): string {
  return line.slice(0, masked(line).search(/(?<!\S)#|$/)).trim();
}

/** Without `exec` the shell ends at the stop signal, before the server has finished its requests. */
function withExec(line: string): string {
  const step = masked(line).split("&&").at(-1)!;
  const command = step.replace(/^\s*(?:\w+=\S*\s*)*/, "");
  if (command === "" || SHELL_COMMAND.test(command) || /[|&;()`\n"']/.test(step)) return line;
  return `${line.slice(0, -command.length)}exec ${line.slice(-command.length)}`;
}

/** Overwrites the quoted parts of a line, and keeps all positions. */
function masked(line: string): string {
  return line.replace(QUOTED, (part) => "%".repeat(part.length));
}

/** Rewrites each command of a sequence such as `a && X=1 b`. `rewrite` gets it without the variables and `exec`. */
export function mapSteps(line: string, rewrite: (step: string) => string): string {
  return line.replace(
    /(\s*(?:\w+=(?:[^\s"']|"[^"]*"|'[^']*')*\s+)*)(exec +)?([^&;]*[^&;\s])/g,
    (_, before: string, exec: string = "", written: string) => {
      const step = rewrite(written);
      // The step may have become a script, in which `exec` belongs before the last program.
      const isScript = /[&;|\n]|^\w+=/.test(masked(step)) || SHELL_COMMAND.test(step);
      return before + (exec !== "" && isScript ? withExec(step) : exec + step);
    },
  );
}
