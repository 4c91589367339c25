/**
 * Beyond its services, an application has a scope, a lock, and a record in the cluster.
 *
 * Before each wave of a deploy, the agent records the state of the wave's services. A failed deploy and a rollback both
 * restore that state (`restore_steps.ts`).
 *
 * An application is known by its name alone, so any checkout on any machine can deploy it. Turned down: a generated id,
 * which a copied project would share and a fresh checkout could lack.
 */
export { type AppLock, lockApp } from "./app_lock.ts";
export * from "./app_scope.ts";
export { checkApp, checkEntries, entriesOf, readAppTypes } from "./app_types.ts";
export { findFiles, folderText, moveAdvice } from "./data_folders.ts";
export { assertOwn, ownNameAdvice } from "./foreign_services.ts";
export { withRecognizedApp } from "./other_checkout.ts";
export { askedApp, removeStage } from "./remove_stage.ts";
export { failuresOf, restoreSteps, reverseSteps } from "./restore_steps.ts";
export { executeRollback, planRollback } from "./roll_back_app.ts";
export { neighbourSchema } from "./neighbour_types.ts";
export { assertOwnSettings } from "./own_settings.ts";
