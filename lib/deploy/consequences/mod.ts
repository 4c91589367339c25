/** A change's effects on a service's files, copies, variables, events and scaling. Nothing here changes a service. */
export { noteMissingBackup, warnOfBackup, warnOfHostFolders } from "./backup_warning.ts";
export {
  changedNames,
  lossWarnings,
  NAMED_PREFIXES,
  reportChanges,
  rollbackOpenings,
  unknownGuardsWarning,
  VARIABLE_PREFIX,
} from "./change_summary.ts";
export { droppedTableWarning, fewNodesWarnings, neededCopyWarnings, STAY_UP_ADVICE } from "./copy_warnings.ts";
export { backlogWarnings, knownParties, removalWarnings, rollbackWarnings } from "./event_warnings.ts";
export * from "./file_warnings.ts";
export { warnOfNodes, warnOfNoOffer, warnOfPorts } from "./node_warnings.ts";
export { brokenCallers, callersOf, outsideImports } from "./outside_callers.ts";
export { replacedSecretWarnings, replacedVariableWarnings } from "./replaced_variables.ts";
export { boundsText, withScalingWarnings } from "./scaling_warnings.ts";
export { reportIfUnvisited } from "./unvisited_trial.ts";
export { reportLastingMigration } from "./lasting_migration.ts";
export { leftDatabase } from "./left_database.ts";
export { ownerWarning, reportOnSiteOfStayUp, reportOnStayUp } from "./stay_up_notes.ts";
export { nodeVariableWarnings } from "./node_variables.ts";
export { acceptUnfitRuns, misfitLine, unfitRuns } from "./unfit_runs.ts";
