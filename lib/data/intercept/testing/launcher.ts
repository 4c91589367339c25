/** Stands in for `cell __intercept`. */
import { runLauncher } from "../launcher.ts";

runLauncher(process.argv.slice(2));
