import { CellError, tolerating } from "../../base/mod.ts";
import { parseImageReference } from "../../image/format/mod.ts";
import { REGISTRY_LOGIN_SECRET } from "../../package/mod.ts";

/**
 * Returns "USER:PASSWORD" of a login "USER:PASSWORD@REGISTRY", if the image is in that registry. So an edit of `image`
 * cannot send a password to another one. Throws INVALID_ARGUMENT, without quoting the login, if it has another form.
 */
export function credentialsFor(reference: string, login: string | undefined): string | undefined {
  const registry = registryOf(reference);
  if (login === undefined || registry === undefined) return undefined;
  const parsed = parseLogin(login, registry);
  return parsed.registry === registry ? parsed.credentials : undefined;
}

/** Splits a login. Throws like `credentialsFor`, with `example` as the registry. */
export function parseLogin(login: string, example = "REGISTRY"): { credentials: string; registry: string } {
  const [, credentials = "", host] = /^([^:]+:.+)@(localhost|[^@/]*[.:][^@/]*)$/s.exec(login.trim()) ?? [];
  const registry = host && tolerating(CellError, () => registryOf(`${host}/any/image`));
  if (registry) return { credentials, registry };
  throw new CellError("INVALID_ARGUMENT", `the secret ${REGISTRY_LOGIN_SECRET}: expected USER:PASSWORD@${example}`);
}

/** Returns the registry of a reference; undefined for a local image. */
export function registryOf(reference: string): string | undefined {
  const parsed = parseImageReference(reference);
  return parsed.kind === "registry" ? parsed.registry : undefined;
}
