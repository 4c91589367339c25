import { CHANGED_SECRETS_FILE } from "../../service/proxy_protocol/mod.ts";
import { type Database, nextSecretOf } from "./database.ts";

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

/**
 * Returns the command for a step of a change of the password in the variable `secret`. The running instance has the old
 * password in its variables, so its health check learns the new one before the old one ends.
 */
export function rotationCommand(
  database: Database,
  step: "acceptNext" | "dropOld" | "dropStandIn",
  secret: string,
): string[] {
  const tellCheck = String.raw`
    for name; do
      [ "$(setting "" "$name")" != "$next" ] || printf 'export %s=%s\n' "$name" "$next"
    done >${CHANGED_SECRETS_FILE}.new
    mv ${CHANGED_SECRETS_FILE}.new ${CHANGED_SECRETS_FILE}`;
  const lines = [`next=$${nextSecretOf(secret)}`, ...step === "dropOld" ? [tellCheck] : []];
  return scriptCommand(database, [...lines, database.rotation[step]].join("\n"), secret);
}

/**
 * Returns the command that a server needs after a start in the middle of a change of its password, because its files have
 * no password. Undefined for other servers, and if the service's `secrets` show no such change.
 */
export function resumedRotationCommand(database: Database, secrets: readonly string[]): string[] | undefined {
  const secret = secrets.find((name) => secrets.includes(nextSecretOf(name)));
  if (secret === undefined || database.resetPassword !== undefined) return undefined;
  return rotationCommand(database, "acceptNext", secret);
}
