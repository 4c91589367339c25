/** `cell __build`: builds a package for the registry, isolated from this machine's home and environment. */
export { serveBuild as main } from "../../lib/registry/mod.ts";
