/**
 * `--data-from` and `--expire`, and the secrets that stages share. `lib/agent/stages` is the agent's side.
 *
 * A deploy with production's data has this order:
 * 1. It records the data as "unfinished", with an end in ten minutes. The application's lock keeps that end off.
 * 2. It stops the stage's services, and releases them stopped.
 * 3. The agent copies the data, and each database gets the stage's password.
 * 4. If there is a scrub command, the servers that it needs start. Then the migrations run, and then the scrub commands.
 * 5. It records the real terms, and starts the services.
 *
 * **Until step 5, no site, schedule or handler of the stage runs.** The agents refuse to start any service but those
 * servers. A failure before it removes the stage, and so does the end from step 1 if the command dies.
 * Turned down: starting the services behind a closed gateway, which would not stop a program's own timers from mailing real customers.
 */
export { adoptCopy, fillStage, removeUnfinished, startServices, stopServices } from "./fill_stage.ts";
export { providePatternSecrets } from "./pattern_secrets.ts";
export { planStage, readStage, type StageFacts, type StageSteps } from "./plan_stage.ts";
