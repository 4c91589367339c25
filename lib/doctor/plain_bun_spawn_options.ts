/**
 * Returns the spawn options that run this binary as plain Bun. The working directory is `/`, because Bun would run the
 * scripts named by an untrusted bunfig.toml in the current one.
 */
export function plainBunSpawnOptions(): { cwd: string; env: { [name: string]: string | undefined } } {
  return { cwd: "/", env: { ...process.env, BUN_BE_BUN: "1" } };
}
