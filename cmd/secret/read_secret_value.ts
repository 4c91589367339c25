import { CellError, decodeText, nameList, UsageError } from "../../lib/base/mod.ts";
import { isPlaceholder, missingPasswordsIn, parseEnvironment } from "../../lib/package/mod.ts";
import type { SecretSetting } from "../../lib/service/agent_api/mod.ts";
import { ENV_FILE_BYTES_MAX } from "../options/env_file.ts";
import { readStdin } from "../terminal/read_bounded.ts";
import { readBoundedFile } from "../../lib/host/sys/mod.ts";
import { readUnseen } from "../terminal/unseen_input.ts";
import { warn } from "../terminal/warn.ts";

/** Reads a secret's value with `readUnseen`. Throws UsageError if it is empty. */
export async function readSecret(name: string): Promise<string> {
  const value = await readUnseen(`Value of ${name}`);
  if (value !== "") return value;
  throw new UsageError(`the value of ${name} is empty. It is read from stdin: cell secret set SERVICE ${name} < FILE`);
}

/** Reads secrets from environment files. "-" is stdin, and a later file wins. Throws UsageError. */
export async function readSecretsFiles(paths: readonly string[]): Promise<{ name: string; value: string }[]> {
  const secrets = (await Promise.all(paths.map(readSecretsFile))).flat();
  return [...new Map(secrets.map((secret) => [secret.name, secret])).values()];
}

async function readSecretsFile(path: string): Promise<{ name: string; value: string }[]> {
  if (path === "-" && process.stdin.isTTY) {
    throw new UsageError("--env-file -: a terminal would show the values. Use a pipe");
  }
  const source = path === "-" ? "stdin" : path;
  try {
    const bound = [ENV_FILE_BYTES_MAX, "the file is too long"] as const;
    const bytes = path === "-" ? await readStdin(...bound) : readBoundedFile(path, ...bound);
    return secretsIn(decodeText(bytes, source), source);
  } catch (error) {
    throw new UsageError(`--env-file: ${(error as Error).message}`);
  }
}

/** Parses secrets from the text of an environment file. Throws INVALID_ARGUMENT, also if the file has no secrets. */
export function secretsIn(text: string, source: string): { name: string; value: string }[] {
  const variables = parseEnvironment([], text, source, (line) => warn([line]));
  const secrets = Object.entries(variables).map(([name, value]) => ({ name, value }));
  if (secrets.length === 0) throw new CellError("INVALID_ARGUMENT", `${source} has no line NAME=VALUE`);
  return secrets;
}

/** Leaves out the values of an env file such as `changethis`. Throws UsageError if nothing is left. */
export function withoutPlaceholders(
  given: readonly { name: string; value: string }[],
): { secrets: { name: string; value: string }[]; warnings: string[] } {
  const { secrets = [], left = [] } = Object.groupBy(given, ({ value }) => isPlaceholder(value) ? "left" : "secrets");
  const text = `a placeholder is not taken as a secret: ${nameList(left.map(({ name }) => name))}. ` +
    "To set one: cell secret set SERVICE NAME";
  if (secrets.length === 0) throw new UsageError(`--env-file: ${text}`);
  return { secrets, warnings: left.length > 0 ? [text] : [] };
}

/** Throws UsageError if a value still has the placeholder that an import leaves for a password. */
export function assertNoMissingPassword(secrets: readonly { name: string; value: string }[]): void {
  for (const { name, value } of secrets) {
    const missing = missingPasswordsIn(value);
    if (missing.length > 0) throw new UsageError(`${name}: replace ${nameList(missing)} with the real value`);
  }
}

/**
 * Leaves out the empty values that would erase one of the `existing` secrets: a file from a framework's template has
 * such lines, and nobody can read the old value. Throws UsageError if nothing is left.
 */
export function withoutErasures(
  secrets: readonly SecretSetting[],
  existing: readonly string[],
): { secrets: SecretSetting[]; warnings: string[] } {
  const names = secrets.filter(({ value }) => value === "").map(({ name }) => name);
  const { kept = [], empty = [] } = Object.groupBy(names, (name) => existing.includes(name) ? "kept" : "empty");
  const keptText = `an empty value replaces no secret: ${nameList(kept)}. To remove one: cell secret rm`;
  if (kept.length === secrets.length) throw new UsageError(`--env-file: ${keptText}`);
  return {
    secrets: secrets.filter(({ name }) => !kept.includes(name)),
    warnings: [
      ...empty.length > 0 ? [`set to an empty value: ${nameList(empty)}`] : [],
      ...kept.length > 0 ? [keptText] : [],
    ],
  };
}
