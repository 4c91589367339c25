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
  const [, credentials, host] = /^([^:]+:.+)@(localhost|[^@/]*[.:][^@/]*)$/s.exec(login.trim()) ?? [];
  const named = host && tolerating(CellError, () => registryOf(`${host}/any/image`));
  if (named) return named === registry ? credentials : undefined;
  throw new CellError("INVALID_ARGUMENT", `the secret ${REGISTRY_LOGIN_SECRET}: expected USER:PASSWORD@${registry}`);
}

/** Returns the registry of a reference; undefined for a local image. */
export function registryOf(reference: string): string | undefined {
  const parsed = parseImageReference(reference);
  return parsed.kind === "registry" ? parsed.registry : undefined;
}
