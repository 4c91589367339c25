/**
 * Protects the keys on which a running process relies: those of `cell lock`, and the agents' keys for exactly-one
 * services, data and schedules. If one vanished, the next holder would start before the present one could notice.
 *
 * The called member checks this before it submits a command, so the log's format and meaning are unchanged.
 */
import { AGENT_KEY_PREFIX, CellError, SECOND, STAGE_KEYS } from "../../base/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import {
  type Action,
  COMMAND_HOLDER,
  type Condition,
  type KeyValue,
  type KeyValueStore,
  LOCK_KEYS,
  type Selection,
  selectsKey,
  selectsPrefix,
  type Transaction,
} from "../kv/mod.ts";

const STAGE_ROOT = new RegExp(`^${STAGE_KEYS}[^/]+/`);
const decoder = new TextDecoder();

/** Throws FAILED_PRECONDITION if the action would change or delete a held key. Reads the store only if it might. */
export async function assertNotHeld(action: Action, caller: string, read: () => Promise<KeyValueStore>): Promise<void> {
  if (caller === NUCLEUS || (action.kind !== "end_leases" && !changesOf(action).some(mayBeHeld))) return;
  const store = await read();
  store.assertRights(caller, action);
  const changes = action.kind === "end_leases"
    ? action.leases.flatMap((lease) => store.keysOf(lease)).map((key) => ({ key }))
    : changesOf(action);
  // The branch `failure` runs when the conditions do not hold, so they say nothing about its changes.
  const isConditional = action.kind === "transaction" && selectionsOf(action.failure).length === 0;
  const spared = isConditional ? action.conditions.filter(sparesKey).map(({ key }) => key) : [];
  for (const selection of changes.filter(mayBeHeld)) {
    const held = heldPrefixesNear(selection).flatMap((prefix) => store.range("", { prefix }).items)
      .find((item) => selectsKey(selection, item.key) && isHeld(item) && !spared.includes(item.key));
    if (held !== undefined) throw new CellError("FAILED_PRECONDITION", refusal(held, store));
  }
}

/** Returns the prefix of the stage's keys among which a selection begins; empty in production. */
export function rootOf(selection: Selection): string {
  const start = "key" in selection ? selection.key : "prefix" in selection ? selection.prefix : selection.from;
  return STAGE_ROOT.exec(start)?.[0] ?? "";
}

function changesOf(action: Action): Selection[] {
  return action.kind === "transaction" ? selectionsOf([...action.success, ...action.failure]) : [];
}

function selectionsOf(operations: Transaction["success"]): Selection[] {
  return operations.flatMap((one) =>
    one.kind === "put" ? [{ key: one.key }] : one.kind === "delete" ? [one.selection] : []
  );
}

/** Whether a condition shows that a change is the holder's own: it enters the queue, or gives its lease's key up. */
function sparesKey(condition: Condition): boolean {
  return condition.kind === "lease" || (condition.kind === "exists" && !condition.expected);
}

function mayBeHeld(selection: Selection): boolean {
  return heldPrefixesNear(selection).length > 0;
}

/** Returns the prefixes under which the selection may have held keys. */
function heldPrefixesNear(selection: Selection): string[] {
  const prefixes = [AGENT_KEY_PREFIX, rootOf(selection) + LOCK_KEYS];
  if ("key" in selection) return prefixes.some((prefix) => selection.key.startsWith(prefix)) ? [selection.key] : [];
  return prefixes.filter((prefix) => selectsPrefix(selection, prefix));
}

function isHeld({ key, lease, value }: KeyValue): boolean {
  return key.startsWith(AGENT_KEY_PREFIX) || (lease !== 0 && decoder.decode(value).startsWith(COMMAND_HOLDER));
}

function refusal({ key, lease, value }: KeyValue, store: KeyValueStore): string {
  if (key.startsWith(AGENT_KEY_PREFIX)) {
    return `changing ${key}: the agents decide by this key where a service runs. It goes with its service, by cell rm`;
  }
  const holder = decoder.decode(value).slice(COMMAND_HOLDER.length);
  return `changing ${key}: cell lock holds it, as ${holder}. End that process to free the lock. ` +
    `If its machine is gone, the lock is free within ${store.lease(lease)!.ttlMs / SECOND} s`;
}
