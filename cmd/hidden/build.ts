import { serveBuild } from "../../lib/registry/mod.ts";

/** `cell __build`: builds a package for the registry, isolated from this machine's home and environment. */
export async function main(): Promise<void> {
  await serveBuild();
}
