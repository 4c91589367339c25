/**
 * Prints a note if the user may have meant another Cell home than the default one. The code for that is loaded only if
 * CELL_HOME is not set.
 */
export async function noteHome(): Promise<void> {
  if (!process.env["CELL_HOME"]) (await import("./wrong_home_hint.ts")).noteDefaultHome();
}
