/** Calls `noteDefaultHome` unless CELL_HOME is set: it is then clear which home is meant, and nothing is loaded. */
export async function noteHome(): Promise<void> {
  if (!process.env["CELL_HOME"]) (await import("./wrong_home_hint.ts")).noteDefaultHome();
}
