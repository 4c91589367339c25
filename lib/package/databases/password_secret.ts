import { plainVariables, templateIn } from "../../base/mod.ts";
import { programSettings } from "../config/mod.ts";
import type { PackageManifest } from "../format/mod.ts";
import { nextSecretOf } from "./database.ts";
import { imageName } from "./image_names.ts";
import { databaseOf } from "./table.ts";

type Variables = { readonly [name: string]: string };

/**
 * Returns the name of the secret from which a database takes its password. Undefined if the password is no whole secret,
 * or if Cell cannot change it in this server. `env` is empty if this node cannot read the variables.
 */
export function passwordSecretOf(
  manifest: Pick<PackageManifest, "settings">,
  env: Variables,
  secrets: readonly string[],
): string | undefined {
  const database = databaseOf(manifest);
  const { image, command = [] } = programSettings(manifest);
  if (database === undefined || database.rotation.except?.test(imageName(image!.reference))) return undefined;
  const sources = database.passwordVariables.flatMap((name) =>
    secrets.includes(name)
      ? `\${${name}}`
      : templateIn(env[name]) ?? env[name] ?? image!.mounts[env[`${name}_FILE`] ?? ""] ?? []
  );
  const source = /--requirepass[ =]"?([^\s"]+)/.exec(command.join(" "))?.[1] ?? sources[0];
  const name = source === undefined ? database.secret : /^(?:\$\{?|\{secret:)(\w+)\}?$/.exec(source)?.[1];
  return secrets.find((one) => one === name);
}

/**
 * Whether two releases of a package differ only as `cell db rotate-password` makes those of a database differ. Each has
 * its variables and secrets.
 */
export function isRotationStep(
  manifest: Pick<PackageManifest, "settings">,
  before: Variables,
  after: Variables,
): boolean {
  const secret = passwordSecretOf(manifest, after, Object.keys(plainVariables(after)));
  if (secret === undefined) return false;
  const next = nextSecretOf(secret);
  const changed = Object.keys({ ...before, ...after }).filter((name) => before[name] !== after[name]);
  return changed.length > 0 &&
    changed.every((name) => name === next || (name === secret && after[secret] === before[next]));
}

/**
 * Returns the names of the variables that have one of the passwords as their value, in a URL, or after `password=`. A
 * password such as "postgres" may also be a user's name, so a whole value counts only under a name for passwords.
 */
export function placesOfPassword(
  variables: readonly (readonly [string, string | undefined])[],
  passwords: readonly string[],
): string[] {
  const forms = passwords.flatMap((one) => [one, encodeURIComponent(one)]).map(RegExp.escape).join("|");
  const within = new RegExp(`:(?:${forms})@|(?:password|pwd)=["']?(?:${forms})(?![^\\s;&"'])`, "i");
  return variables.filter(([name, value]) =>
    value !== undefined && passwords.length > 0 &&
    (within.test(value) || (/PASS|PWD|AUTH|SECRET/i.test(name) && passwords.includes(value)))
  ).map(([name]) => name);
}
