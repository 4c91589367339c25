import { runTrial } from "../../lib/project/package/mod.ts";

/** `cell __trial FOLDER`: loads the npm packages of a service that is being packed, and records what they open. */
export async function main([folder = ""]: string[]): Promise<void> {
  await runTrial(folder, await import("../../sdk/mod.ts"));
}
