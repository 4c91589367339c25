/**
 * Seeds: a machine fetches and serves the open releases that it uses, so that they outlive their author's machine.
 *
 * A seed is the registry's item server and its announcements in the DHT, behind a filter (`seed_catalog.ts`). So released
 * versions install from it. `used_services.ts` lists what this machine has used, `follow_author.ts` fetches new lines and
 * packages, and `seeder.ts` drives both in the agent. `seed_server.ts` runs in the process of the open port.
 *
 * **A seed serves only open releases**, although the node stores others for its cluster. It serves a history once that has had
 * an open release, even a withdrawn one: the withdrawal has to reach the lenders.
 *
 * **Seeds pull.** Each asks the others for the hash of their last line, and fetches a history only from those that have a
 * line which it lacks. Pushing was turned down, because the server would then take strangers' uploads.
 */
export { askEverybody, fetchOpenRelease } from "./follow_author.ts";
export { SeedServer } from "./seed_server.ts";
export { Seeder, type Seeding } from "./seeder.ts";
export { noteUsed, type UsedService } from "./used_services.ts";
