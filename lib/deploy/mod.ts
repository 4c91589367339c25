/**
 * Deploys: `plan` finds out what a deploy will do, and `execute` does it.
 *
 * **A plan is a value.** `plan` builds the packages, runs the checks, and asks the agents what would change. It returns
 * steps and findings, or throws the first refusal. A dry run is a plan that is not executed. `execute` runs the steps,
 * yields events, and undoes an application's steps if one fails.
 *
 * `docs/internals/life-of-a-deploy.md` follows one deploy through the files.
 *
 * **One service is a plan of one.** An application adds a lock, an order among its services, and a record in the
 * cluster of what to restore. One service needs no such record, because the agent undoes a failed release itself.
 *
 * **Nothing here prints or prompts.** All that a user sees is an event, and a finding is one kind of event. Findings
 * are emitted as they arise, because a build takes long and a refusal often follows the warnings that explain it.
 *
 * | to add                               | edit                                              |
 * | ------------------------------------ | ------------------------------------------------- |
 * | a question, a warning or a note      | its source, and a row in `lib/service/findings`   |
 * | a refusal                            | a row in `planner/checks.ts`                      |
 * | a step                               | `planner/steps.ts`, and a case in `execute.ts`    |
 * | a setting of a request               | a row in `packages/carry_over.ts`                 |
 *
 * A deploy stores no state of its own. A service is unchanged if its package has the same hash and its preview lists no
 * change. Turned down: a build cache keyed by inputs, which cannot know what `[cell] build` or a macro reads.
 *
 * **Parts**, each of which imports only earlier ones. A command that needs one part imports only that.
 *
 *     model/         options, events, and the context that carries them
 *     consequences/  what a change does to files, copies, variables, events and scaling
 *     rollout/       follows a change until it settles; rolls back and removes one service
 *     stage/         keeps stages and production apart
 *     images/        pins a container image, and brings it onto the nodes
 *     packages/      builds and uploads a package, and makes the request for it
 *     targets/       previews and releases a service in the cluster, or a role on its nodes
 *     verification/  asks the nodes for crashes, and for data outside of volumes
 *     app/           an application's scope and lock; restores its services, removes its stages
 *     secrets/       an application's generated secrets
 *     stage_data/    a stage's end, its shared secrets, and its copy of production's data
 *     planner/       the checks, and the steps
 */
export { execute, UndoneDeploy } from "./execute.ts";
export { joinWarnings } from "./join_warnings.ts";
export { type AppOverview, type Plan, plan, releasesIn, withImportAdvice } from "./planner/mod.ts";
