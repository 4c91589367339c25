/** The checks that a service and its nodes have to pass for `--parallel` and `--canary`. */
import {
  BEFORE_RELEASE_CONDITION,
  type CellError,
  isMachineTerm,
  notStartedError,
  ONE_PER_NODE_TEXT,
  SPECIES_CONDITION,
} from "../base/mod.ts";
import { OLD_SPECIES_MAX, type Release, runningSpeciesOf, type Sizing } from "./core/mod.ts";
import type { DeployPort } from "./agent_interfaces.ts";

/**
 * Returns a release's `own` placement conditions, plus those of the `others`, the releases that must run on the same
 * nodes.
 */
export async function conditionsBeside(
  service: string,
  own: readonly string[],
  others: readonly Omit<Release, "id">[],
  deploys: DeployPort,
): Promise<readonly string[]> {
  if (others.length === 0) return own;
  const lists = await Promise.all(others.map((release) => deploys.conditionsOf({ ...release, service })));
  // The other releases have run their `before_release` already, so their nodes need not be able to run it.
  const needed = lists.flat().filter((condition) => condition !== BEFORE_RELEASE_CONDITION);
  return [...new Set([...own, ...needed, SPECIES_CONDITION])];
}

/** Throws FAILED_PRECONDITION if one of these settings forbids two releases on a node. */
export function assertMayOverlap(
  what: string,
  ...sizings: readonly Pick<Sizing, "keep" | "hasCopies" | "isOnePerNode">[]
): void {
  for (const { keep, hasCopies, isOnePerNode } of sizings) {
    if (hasCopies) {
      throw refusal(what, "a service with [cell.data] has one instance, so two releases cannot run");
    }
    if (keep === "exactly-one") throw refusal(what, "an exactly-one service cannot run two releases");
    if (isOnePerNode) throw refusal(what, ONE_PER_NODE_TEXT);
  }
}

/**
 * Throws FAILED_PRECONDITION unless `--parallel` can add a release of API version `species` to the running releases.
 */
export function assertParallel(service: string, species: string, proved: readonly Release[]): void {
  const what = `deploying ${service} beside what runs`;
  const running = runningSpeciesOf(proved);
  const same = running.find((release) => release.species === species);
  if (same !== undefined) {
    const why = `release ${same.number} has the same species ${species}, so callers could not choose`;
    throw refusal(what, `${why}. Deploy without --parallel to replace it`);
  }
  if (running.length <= OLD_SPECIES_MAX) return;
  const advice = `End one first: cell rm ${service} --species ${running.at(-1)!.species}`;
  throw refusal(what, `it has ${running.length} species, which is the most for one service. ${advice}`);
}

/** Throws FAILED_PRECONDITION unless the newest release can run beside a canary of `species`, to be compared with it. */
export function assertCanary(
  service: string,
  species: string,
  proved: readonly Release[],
  before: Sizing,
  after: Sizing,
): void {
  const what = `deploying a canary of ${service}`;
  const askedOf = ({ where }: Sizing): string => where.filter((condition) => !isMachineTerm(condition)).join();
  if (before.isStopped) throw refusal(what, `it is stopped. cell restart ${service} starts it`);
  if (askedOf(before) !== askedOf(after)) {
    throw refusal(what, "both releases run on one node, so --where cannot change with it. Change that first");
  }
  if (runningSpeciesOf(proved).slice(1).some((release) => release.species === species)) {
    throw refusal(what, `${species} is an old species, and only the newest one can have a canary`);
  }
}

function refusal(what: string, why: string): CellError {
  return notStartedError("FAILED_PRECONDITION", `${what}: ${why}`);
}
