/** `cell __service`: starts a small service for `cell doctor`. */
export { runTrialService as main } from "../../lib/doctor/mod.ts";
