import type { Database } from "./database.ts";

/**
 * `setting DEFAULT NAME...` prints the first variable that is set, or the file that NAME_FILE names, as the official
 * images read them. `quoted MARK TEXT` quotes a name or a text for SQL.
 */
const FUNCTIONS = String.raw`
  setting() {
    value=$1; shift
    for name; do
      eval "own=\$$name file=\$$name""_FILE"
      if [ -n "$own" ]; then value=$own; break; elif [ -n "$file" ]; then value=$(cat "$file"); break; fi
    done
    printf %s "$value"
  }
  quoted() { printf %s%s%s "$1" "$(printf %s "$2" | sed "s/$1/$1$1/g")" "$1"; }`;

/**
 * Returns the command that runs one of a database's scripts in its image. The script finds the password in `$password`.
 * It comes from the variable `secret`, or else from the usual ones, so that no argument shows it.
 */
export function scriptCommand(database: Database, script: string, secret?: string): string[] {
  const text = [FUNCTIONS, 'password=$(setting "" "$@")', database.prelude, script].join("\n");
  return ["sh", "-ec", text, database.name, ...secret === undefined ? [] : [secret], ...database.passwordVariables];
}
