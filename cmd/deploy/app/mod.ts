/**
 * `cell deploy .` and `cell rollback .`: all services of an application, each through the cluster's target.
 *
 * A deploy builds and checks (`build_app.ts`), takes the lock (`app_lock.ts`), asks the agent what would change
 * (`preview_app.ts`), and then rolls the steps of the plan out (`deploy_app.ts`). Before each step the agent records what the
 * step's services are now. A failed deploy and a rollback both restore those records (`restore_steps.ts`).
 *
 * The command keeps no state. A service is unchanged if it packs to the same hash and its preview lists no change. Turned
 * down: a cache of builds by their inputs, which cannot know what `[cell] build` or a macro reads.
 */
export { checkApp } from "./app_types.ts";
export { deployApp } from "./deploy_app.ts";
export { rollBackApp } from "./roll_back_app.ts";
export { lockApp } from "./app_lock.ts";
