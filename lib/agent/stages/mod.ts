/**
 * Stages that expire, get production's data, or share secrets. `lib/deploy/stage_data` has the order of such a deploy.
 *
 *     terms_store.ts       the cluster's records of each stage's data and end
 *     packaged_app.ts     the application whose terms apply to a service
 *     stage_expiry.ts     removes a stage at its end
 *     one_moment.ts       reads the data of several services as of one moment
 *     production_data.ts  sends that data, or the backups', from production's nodes to the stage's
 *     pattern_secrets.ts  the secrets of `--stage 'pr-*'`
 *     stages_service.ts   answers the agent's methods
 *
 * **The agent copies the data, not the command.** So no production data reaches a laptop or a CI runner, and a key for
 * stages needs no right to any service of production.
 */
export { packagedAppOf } from "./packaged_app.ts";
export { StageExpiry } from "./stage_expiry.ts";
export { StagesService } from "./stages_service.ts";
export { TermsStore } from "./terms_store.ts";
