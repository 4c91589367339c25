/** What the workers of a database and of its users know of `cell db rotate-password`. */

/** The second role of PostgreSQL, which has the new password while the first still has the old one. */
export const STAND_IN_ROLE = "cell_rotation";

/** A script in a running container, which exports the secrets that have changed since its start. */
export const CHANGED_SECRETS_FILE = "/dev/shm/cell-changed-secrets";

const STAND_IN_PREFIX = "_CELL_STAND_IN_";

/** The secret that makes a service log in as `STAND_IN_ROLE` with the password in `secret`. Its value is "SERVICE USER". */
export function standInSecretOf(secret: string): string {
  return STAND_IN_PREFIX + secret;
}

/** Returns the user for which `STAND_IN_ROLE` logs in to `service`, according to a service's variables. */
export function replacedUser(
  env: { readonly [name: string]: string | undefined },
  service: string,
): string | undefined {
  return Object.entries(env).find(([name, value]) =>
    name.startsWith(STAND_IN_PREFIX) && value?.startsWith(`${service} `)
  )
    ?.[1]?.slice(service.length + 1);
}
