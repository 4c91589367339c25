import { CLOSE, closeConfined, CONNECT, connectConfined } from "./confined_network.ts";
import { launchConfined } from "./landlock_launcher.ts";

/** Runs the launcher with its command-line arguments. */
export function runLauncher(args: readonly string[]): never {
  if (args[0] === CONNECT) return connectConfined(args.slice(1));
  return args[0] === CLOSE ? closeConfined(args.slice(1)) : launchConfined(args);
}
