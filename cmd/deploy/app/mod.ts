/**
 * `cell deploy .` and `cell rollback .`: deploy or roll back all services of an application as kept services.
 *
 * A deploy builds and checks the services (`build_app.ts`), takes the application's lock (`app_lock.ts`), asks the
 * agent what would change (`preview_app.ts`), and then rolls out the steps of the plan (`deploy_app.ts`). Before each
 * step, the agent records the current state of the step's services. A failed deploy and a rollback both restore that
 * state (`restore_steps.ts`).
 *
 * The command itself stores no state. A service is unchanged if its package has the same hash and its preview lists no
 * change. Turned down: a build cache keyed by inputs, which cannot know what `[cell] build` or a macro reads.
 */
export { checkApp } from "./app_types.ts";
export { deployApp } from "./deploy_app.ts";
export { rollBackApp } from "./roll_back_app.ts";
export { lockApp } from "./app_lock.ts";
