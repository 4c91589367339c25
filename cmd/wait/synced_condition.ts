import { CellError, hasReason, nameList } from "../../lib/base/mod.ts";
import { connectToAgent, type DataSurvey, noOwnerText, surveyData } from "../../lib/service/agent_client/mod.ts";
import { settledMembers } from "../../lib/store/mod.ts";
import { hasMajorityWithout, STORE } from "../../lib/store/client/mod.ts";
import type { Program } from "../command/command.ts";
import { openStore } from "../store/kv/open_store.ts";
import type { Condition } from "./condition.ts";

/** A store with fewer voters has no majority without one of them, however long one waits. */
const REDUNDANT_VOTERS_MIN = 3;

type Owned = NonNullable<DataSurvey["nodes"][number]["owned"]>;

/**
 * All wanted copies of a service's data are in sync. The store has finished changing its members too, because a script
 * waits for this before it takes a machine away, and no copy takes over without the store.
 */
export function syncedCondition(program: Program, service: string): Condition {
  return {
    text: `the copies of ${service} are in sync`,
    async obstacle() {
      await assertHasCopies(service);
      const survey = await surveyData(service);
      const owner = survey.nodes.find(({ owned }) => owned !== null);
      if (owner === undefined) return noOwnerText(survey.kept, survey.silent);
      return copiesObstacle(service, owner.owned!, survey.silent) ?? await storeObstacle(program, owner.node);
    },
  };
}

/** Throws INVALID_ARGUMENT if a deployed service has no copies to wait for. An unknown one may still be deployed. */
async function assertHasCopies(service: string): Promise<void> {
  await using agent = await connectToAgent();
  const kept = await agent.kept(service);
  const hasNone = kept === null
    ? (await agent.status()).services.some(({ name }) => name === service)
    : kept.copies === undefined && !kept.isRollingOut;
  if (hasNone) {
    throw new CellError("INVALID_ARGUMENT", `${service} has no [cell.data], so it has no copies to wait for`);
  }
}

/** Returns which copies are missing. The owner calls a copy "in sync" until a write to it fails, so its node must answer. */
export function copiesObstacle(
  service: string,
  { copies, wantedCopies, unprotected }: Pick<Owned, "copies" | "wantedCopies" | "unprotected">,
  silent: readonly { readonly node: string }[],
): string | undefined {
  const states = copies.map(({ node, state }) => ({
    node,
    state: silent.some((one) => one.node === node) ? "unreachable" : state,
  }));
  const behind = states.filter(({ state }) => state !== "owner" && state !== "in sync");
  const current = states.length - behind.length;
  if (current > 1 && unprotected.length > 0) {
    return `its copies lack ${nameList(unprotected.map(({ path }) => path))}. See cell data ${service}`;
  }
  if (current >= wantedCopies) return undefined;
  const causes = behind.map(({ node, state }) => `; ${node} is ${state}`).join("");
  return `it has ${current} of ${wantedCopies} copies${causes}. See cell data ${service}`;
}

async function storeObstacle(program: Program, owner: string): Promise<string | undefined> {
  try {
    await using agent = await connectToAgent();
    await using store = await openStore(program);
    const members = await settledMembers(agent, STORE, () => store.ask("members"));
    const voters = members.filter(({ role }) => role !== "learner");
    if (voters.length < REDUNDANT_VOTERS_MIN || hasMajorityWithout(voters, owner)) return undefined;
    return `the store has no majority without ${owner}, which owns the data. See cell ${STORE} members`;
  } catch (error) {
    // A service with `stay_up` or a single copy needs no store.
    if (hasReason(error, "no-store")) return undefined;
    throw error;
  }
}
