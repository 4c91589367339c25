import { addressPrefix, isHiddenFromTemplates, namesInTemplate, ownAddress, templateIn } from "../../base/mod.ts";
import type { KeyReader } from "../../host/toml/mod.ts";
import { CELL_KEYS } from "./cell_keys.ts";

/** Matches the variables that Cell itself reads before a worker can fill them in. */
const READ_EARLY = /^(?:PATH$|CELL_)/;
/** Matches the variables from which the agent reads the bucket of a backup. */
const OF_BACKUP = /^(?:AWS|S3)_(?:ACCESS_KEY_ID|SECRET_ACCESS_KEY|SESSION_TOKEN|(?:DEFAULT_)?REGION|ENDPOINT\w*)$/;

/**
 * Returns the secrets that the templates of `[cell.env]` need: each name that is neither a variable nor an address of
 * `uses`. Throws for a template that no node could fill in.
 */
export function templateSecrets(reader: KeyReader, env: Readonly<Record<string, string>> = {}): string[] {
  const { uses } = reader.read(CELL_KEYS.program);
  const addresses = uses.map(addressPrefix).flatMap((prefix) => [`${prefix}HOST`, `${prefix}PORT`])
    .concat(Object.keys(ownAddress()));
  return Object.entries(env).flatMap(([variable, value]) => {
    const template = templateIn(value);
    if (template === undefined) return [];
    const refused = (why: string): Error => reader.refused(["cell", "env", variable], why);
    if (
      READ_EARLY.test(variable) || (OF_BACKUP.test(variable) && reader.read(CELL_KEYS.data).backup?.startsWith("s3:"))
    ) {
      throw refused("Cell itself reads this variable, so it cannot be a template");
    }
    const names = namesInTemplate(template).filter((name) => !addresses.includes(name));
    for (const name of names) {
      if (name === variable) throw refused(`it refers to itself. To require the secret, write secrets = ["${name}"]`);
      if (Object.hasOwn(env, name) ? templateIn(env[name]) !== undefined : isHiddenFromTemplates(name)) {
        throw refused(`a template takes secrets, plain variables and the addresses of uses, and ${name} is none`);
      }
    }
    return names.filter((name) => !Object.hasOwn(env, name));
  });
}
