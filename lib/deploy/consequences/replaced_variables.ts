/** Warns of variables and secrets that a service never sees, because Cell sets variables of the same names. */
import { addressPrefix, nameList } from "../../base/mod.ts";
import { programSettings, type ServiceConfig } from "../../package/mod.ts";

const OWN_ADDRESS: readonly string[] = ["HOST", "PORT"];

/** Returns a warning if `env` has the variables that give a program its address, or that of a service in `uses`. */
export function replacedVariableWarnings(
  service: string,
  config: Pick<ServiceConfig, "settings">,
  env: Readonly<Record<string, string>>,
): string[] {
  const { command, http, isTcp, uses, image } = programSettings(config);
  if (image !== undefined) {
    const isPortChosen = image.port === undefined && (http !== undefined || isTcp) && image.hasPortVariables !== false;
    return warningsOf(service, isPortChosen && "PORT" in env ? ["PORT"] : []);
  }
  const prefixes = uses.map(addressPrefix);
  if (command !== undefined || http !== undefined || isTcp) prefixes.unshift("");
  const names = prefixes.flatMap((prefix) => OWN_ADDRESS.map((name) => prefix + name)).filter((name) => name in env);
  return warningsOf(service, names);
}

/** Returns a warning for secrets named HOST or PORT. `cell secret` does not know the service's settings. */
export function replacedSecretWarnings(secrets: readonly string[]): string[] {
  const names = OWN_ADDRESS.filter((name) => secrets.includes(name));
  return warningsOf("a service with a command, [cell.http] or [cell.tcp]", names);
}

function warningsOf(who: string, names: readonly string[]): string[] {
  if (names.length === 0) return [];
  return [`${who} does not get your ${nameList(names)}: Cell sets its own. To pass a value, use another name`];
}
