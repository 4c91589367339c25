import type { Command } from "./recipe.ts";

const PORT_VARIABLE = /\$PORT\b|\$\{PORT(?::?-\d+)?\}/g;
const PORT_OPTION = /(\s(?:-p|--port|--server\.port)[ =])\d+\b/g;
const LISTEN_ADDRESS = /(\s(?:-b|--bind|--listen|-S|runserver)[ =]["']?)(?:[\w.*]*|\[::\]):(?:\d+|\{port\})/g;
/** Matches the syntax that only a shell understands. */
const SHELL_SYNTAX = /[$`\\|&;<>()*?~#\n]|^\w+=/;
const WORD = /(?:[^\s"']|"[^"]*"|'[^']*')+/g;

/** Replaces the address at which a server's command line listens with Cell's placeholders. */
export function withAssignedAddress(line: string): string {
  // An earlier step may name the port of a database.
  return line.replace(PORT_VARIABLE, "{port}").replace(/\bPORT=\S+ +/g, "").replace(
    /(?<=^|[&;])[^&;]*$/,
    (server) =>
      server.replace(PORT_OPTION, "$1{port}").replace(LISTEN_ADDRESS, "$1{host}:{port}").replace("0.0.0.0", "{host}"),
  );
}

/** Splits a command line into words, or passes it to `sh` if it needs a shell. */
export function commandOf(line: string): Command {
  const unquoted = line.trim().replace(/'[^']*'|"[^"$`\\]*"/g, "");
  if (!SHELL_SYNTAX.test(unquoted) && !/["']/.test(unquoted)) {
    return (line.match(WORD) ?? []).map((word) => word.replace(/"([^"]*)"|'([^']*)'/g, "$1$2"));
  }
  // Without `exec` the shell ends at the stop signal, before the server has finished its requests.
  const endsPlainly = !/[|&;()`\n"']|\bexec\b/.test(line.split("&&").at(-1)!.replace(/'[^']*'|"[^"]*"/g, ""));
  return ["sh", "-c", endsPlainly ? line.replace(/^(?:.*&&\s*)?(?:\w+=(?:"[^"]*"|'[^']*'|\S*) +)*/, "$&exec ") : line];
}

/** Rewrites each command of a sequence such as `a && X=1 b`. `rewrite` gets it without the variables before it. */
export function mapSteps(line: string, rewrite: (step: string) => string): string {
  return line.replace(
    /(\s*(?:\w+=\S* +)*)([^&;]*[^&;\s])/g,
    (_, before: string, step: string) => before + rewrite(step),
  );
}
