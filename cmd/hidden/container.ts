/** `cell __container`: starts a small container for `cell doctor`. */
export { runTrialContainer as main } from "../../lib/image/container/mod.ts";
