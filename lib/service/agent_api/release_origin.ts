import { INSTALLED_VARIABLE } from "./installed_release_env_var.ts";
import type { Origin } from "./registry_api.ts";

/** The origin that the variables of a release or of its worker name. Undefined for a release that was deployed from files. */
export function originIn(env: { readonly [name: string]: string | undefined }): Origin | undefined {
  const text = env[INSTALLED_VARIABLE];
  return text === undefined ? undefined : JSON.parse(text) as Origin;
}

/** The variable that marks a release as installed. The same origin gives the same text. */
export function originVariable({ authority, service, release, aliases }: Origin): Record<string, string> {
  const sorted = Object.fromEntries(Object.entries(aliases).sort(([a], [b]) => a < b ? -1 : 1));
  return { [INSTALLED_VARIABLE]: JSON.stringify({ authority, service, release, aliases: sorted }) };
}
