/**
 * `[app] generated_secrets`. Such a secret is an ordinary secret of each service that lists it. Under the application's
 * lock, a deploy gives it to the services that lack it. The value comes from another service, else from a backup, and
 * only else from chance.
 *
 * **A value is made only if no data can depend on an earlier one.** A deploy that cannot tell is refused.
 * `choose_origin.ts` has that rule, and `plan_secrets.ts` collects its facts. Only the agent sees the values.
 *
 * **A removal leaves the secrets, as it leaves the files.** Each node that can read the last copy retains it
 * (`retain_secrets.ts`), and a deploy that finds files takes that value instead of a new one.
 *
 * Turned down: a record of the application with the values. Every node could read it, and `cell secret set` would make
 * it stale. Also turned down: deriving them from the backup's key, which may change, and which not every service has.
 */
export { generatedSecretsOf, planSecrets } from "./plan_secrets.ts";
export { provideSecrets } from "./provide_secrets.ts";
export { retainSecrets } from "./retain_secrets.ts";
