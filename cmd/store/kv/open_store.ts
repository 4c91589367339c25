import { CellError, MS, NOT_REACHABLE, retryWithin, withReason } from "../../../lib/base/mod.ts";
import { findRole, roleSchema } from "../../../lib/service/role/mod.ts";
import { STORE, STORE_TIMEOUT_MS, StoreClient } from "../../../lib/store/client/mod.ts";
import { runningAgent } from "../../../lib/service/agent_client/mod.ts";
import type { Program } from "../../command/command.ts";
import { markAnswered } from "../../command/exit_code.ts";
import { knownNodes } from "../consensus/resolve_member.ts";

/** The polling interval while waiting for a member of the store. */
const POLL_MS = 200 * MS;

/**
 * Connects to the cluster's store. Throws NOT_FOUND, with the command that creates a store, if there is none, and
 * UNAVAILABLE if its nodes are unreachable. Waits if the store is deployed on this node, since all its members may be
 * starting.
 */
export async function openStore({ roles }: Pick<Program, "roles">, timeoutMs = STORE_TIMEOUT_MS): Promise<StoreClient> {
  const schema = await roleSchema(findRole(roles, STORE), STORE);
  return await retryWithin(timeoutMs, () => StoreClient.connect({ schema, timeoutMs }), async (error) => {
    if (!(error instanceof CellError) || error.code !== "NOT_FOUND") return false;
    if (!await isDeployedHere()) throw await noStoreError(error);
    return true;
  }, { intervalMs: POLL_MS });
}

/** Returns the error for a missing store. A node that has left may still have it. */
async function noStoreError(cause: CellError): Promise<CellError> {
  const advice = "`cell deploy consensus` makes one, with --instances 3 one of three members";
  const left = (await knownNodes()).filter(({ state }) => state === "left").map(({ name }) => name);
  if (left.length === 0) {
    return withReason(new CellError("NOT_FOUND", `there is no store for keys: ${advice}`, { cause }), {
      kind: "no-store",
    });
  }
  const message = `no store for keys answers. It may be on a node that is ${NOT_REACHABLE}: ${left.join(", ")}. ` +
    `If the cluster has no store yet, ${advice}`;
  return new CellError("NOT_FOUND", message, { cause });
}

async function isDeployedHere(): Promise<boolean> {
  return (await runningAgent())?.services.some(({ name }) => name === STORE) === true;
}

/**
 * Runs `act` with a client of the cluster's store. Errors that the store returns count as thrown by a method
 * (`markAnswered`), so that a NOT_FOUND among them exits with 1 and not 3.
 */
export async function withStore<T>(
  program: Pick<Program, "roles">,
  act: (store: StoreClient) => Promise<T>,
  { timeout }: { timeout?: number | undefined } = {},
): Promise<T> {
  await using store = await openStore(program, timeout);
  try {
    return await act(store);
  } catch (error) {
    throw markAnswered(error);
  }
}
