import { CellError } from "../../base/mod.ts";
import type { Answer } from "./answer.ts";
import { RevisionWriteBatch } from "./revision_write_batch.ts";
import type { Action, Command, Transaction } from "./command.ts";
import { LeaseAccess } from "./lease_access.ts";
import { changesToEnd, newLease, orderedName } from "./leases.ts";
import { CHANGES_MAX } from "./store_limits.ts";
import { neededRights } from "./needed_rights.ts";
import { changedSettings } from "./store_settings.ts";
import type { State } from "./state.ts";
import { runTransaction } from "./run_transaction.ts";

/**
 * Executes a command deterministically, and only once if it is numbered. Any error becomes a "refused" answer, and the
 * command then changes nothing.
 */
export function execute(state: State, index: number, { caller, request, action }: Command): Answer {
  const hasLease = (lease: number) => lease === 0 || state.leases.get(orderedName(lease)) !== undefined;
  if (request !== undefined) {
    const known = refusing(() => state.sessions.answerOf(request, caller, hasLease));
    if (known !== undefined) return known;
  }
  const answer = refusing(() => act(state, index, caller, action));
  // Store refusals too, so that a duplicate of a refused request cannot succeed later.
  if (request !== undefined) state.sessions.store(request, answer);
  return answer;
}

/**
 * Returns the result of `act`, or converts its `CellError` into a refusal. Other errors, and INTERNAL, are bugs and are
 * rethrown.
 */
export function refusing<T>(act: () => T): T | Extract<Answer, { kind: "refused" }> {
  try {
    return act();
  } catch (error) {
    if (!(error instanceof CellError) || error.code === "INTERNAL") throw error;
    return { kind: "refused", code: error.code, message: error.message };
  }
}

function act(state: State, index: number, caller: string, action: Action): Answer {
  if (state.permissions.rules.length > 0) {
    for (const right of neededRights(action)) state.permissions.checkInLog(caller, ...right);
  }
  switch (action.kind) {
    case "transaction":
      return transact(state, caller, action);
    case "grant_lease": {
      const lease = newLease({ id: index, ttlMs: action.ttlMs, owner: caller }, state.leases.size);
      state.leases.set(lease);
      return { kind: "lease", lease: lease.id, ttlMs: lease.ttlMs };
    }
    case "end_leases":
      return endLeases(state, caller, action.leases);
    case "open_session":
      if (action.lease !== 0) new LeaseAccess(state, caller).assert(action.lease);
      state.sessions.use({ id: index, caller, lease: action.lease, firstOpen: 1, answers: [] });
      return { kind: "session", session: index };
    case "set_rule":
      state.permissions = state.permissions.with(action.rule, caller);
      return { kind: "done" };
    case "remove_rule":
      state.permissions = state.permissions.without(action, caller);
      return { kind: "done" };
    case "configure":
      state.settings = changedSettings(state.settings, action.settings);
      state.history.trim(state.settings);
      return { kind: "done" };
  }
}

function transact(state: State, caller: string, action: Transaction): Answer {
  const { keyspace, settings: { bytesMax } } = state;
  const bytesBefore = keyspace.bytes;
  const changes = new RevisionWriteBatch(keyspace, state.revision + 1);
  const access = new LeaseAccess(state, caller);
  try {
    const answer = runTransaction(keyspace, changes, (lease) => access.assert(lease), action);
    if (keyspace.bytes > bytesMax && keyspace.bytes > bytesBefore) throw full(bytesMax);
    commit(state, changes);
    return { ...answer, revision: state.revision };
  } catch (error) {
    changes.undo();
    throw error;
  }
}

/**
 * Ends leases and deletes their keys in one revision. If that exceeds `CHANGES_MAX`, only the first leases end, and the
 * caller must ask again for the rest.
 */
function endLeases(state: State, caller: string, leases: readonly number[]): Answer {
  const there = [...new Set(leases)].filter((lease) => state.leases.get(orderedName(lease)) !== undefined);
  const access = new LeaseAccess(state, caller);
  for (const lease of there) access.assert(lease);
  let count = 0;
  const ending = there.filter((lease, at) => (count += changesToEnd(lease, state.leases)) <= CHANGES_MAX || at === 0);
  const keys = ending.flatMap((lease) => state.keyspace.keysOf(lease));
  const changes = new RevisionWriteBatch(state.keyspace, state.revision + 1);
  for (const key of keys) changes.delete(key);
  for (const lease of ending) state.leases.delete(orderedName(lease));
  commit(state, changes);
  return { kind: "leases_ended", leases: ending, keys: keys.length, revision: state.revision };
}

function commit(state: State, changes: RevisionWriteBatch): void {
  const list = changes.list();
  if (list.length === 0) return;
  state.revision++;
  state.history.add(list);
  state.history.trim(state.settings);
}

function full(bytesMax: number): CellError {
  return new CellError(
    "RESOURCE_EXHAUSTED",
    `the store is full: it holds ${bytesMax} bytes at most. Delete keys, which still works, or raise its limit`,
  );
}
