/** `cell __intercept`: becomes a program whose writes the parent process intercepts. */
export { runLauncher as main } from "../../lib/data/intercept/mod.ts";
