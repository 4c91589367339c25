import { enterDevHome } from "../options/dev_home.ts";
import { isRestorePlace } from "../remote/placement.ts";

/**
 * Lets a command reach the `cell dev` of its folder, or else prints a note if the user may have meant another home than
 * the default one. The code for that note is loaded only if CELL_HOME is not set.
 */
export async function chooseHome(name = "", args: readonly string[] = []): Promise<void> {
  if (await enterDevHome(name, args)) return;
  // A restore from a place finds the system's node by itself.
  if (name === "restore" && args.some(isRestorePlace)) return;
  if (!process.env["CELL_HOME"]) (await import("./wrong_home_hint.ts")).noteDefaultHome();
}
