/** The child process that loads npm packages on trial, for `unbundled/npm_trial_start.ts`. */
export {
  runTrial,
  TRIAL_LAUNCHER,
  type TrialFailure,
  type TrialImport,
  type TrialOrders,
  type TrialReport,
  type TrialRequest,
} from "./npm_trial_start_child.ts";
