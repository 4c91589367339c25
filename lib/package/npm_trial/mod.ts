/** The child process that loads npm packages on trial, for `unbundled/npm_trial_start.ts`. */
export * from "./npm_trial_start_child.ts";
