/** Loads and calls `noteDefaultHome`, unless CELL_HOME already makes clear which home is meant. */
export async function noteHome(): Promise<void> {
  if (!process.env["CELL_HOME"]) (await import("./wrong_home_hint.ts")).noteDefaultHome();
}
