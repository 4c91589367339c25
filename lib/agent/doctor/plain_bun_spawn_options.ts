/**
 * How a check starts this binary as the plain runtime that is in it. The runtime runs what a bunfig.toml of its working
 * directory names, and that file may be anybody's: so the working directory is the root.
 */
export function plainBunSpawnOptions(): { cwd: string; env: { [name: string]: string | undefined } } {
  return { cwd: "/", env: { ...process.env, BUN_BE_BUN: "1" } };
}
