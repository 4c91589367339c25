import { CellError } from "../../base/mod.ts";
import { amendHistory, type Amendment } from "./amend_history.ts";
import {
  admissionOf,
  appendRecord,
  type History,
  type KeysBody,
  keysInForce,
  type PublicKey,
  revokeKey,
  shortKey,
  type SigningKey,
} from "../core/mod.ts";
import type { PushedHistory } from "../mirror/mod.ts";
import { adoptNextReleaseKey, newSigningKey, nextReleaseKey } from "../authors/mod.ts";

/** A change of an author's release keys, which is signed with the author's root (authority) key. */
export interface KeyChange extends Amendment {
  readonly authorityKey: SigningKey;
  /** The number of signatures that a release needs. @default the threshold in force */
  readonly threshold: number | undefined;
}

/**
 * Adds a release key, or only sets the threshold if the key is already listed. Throws INVALID_ARGUMENT, and like
 * `pushHistory`.
 */
export function addKey(change: KeyChange, key: PublicKey): Promise<PushedHistory> {
  if (key === change.signer.authority) {
    const why = "that is the authority's key, which signs no releases. cell registry key shows a machine's own.";
    throw new CellError("INVALID_ARGUMENT", `adding ${shortKey(key)}: ${why}`);
  }
  return amendHistory(change, (history) => withKeys(history, [...keysInForce(history).keys, key], change));
}

/**
 * Retires a release key that is not compromised. The lines that it signed stay valid. Throws NOT_FOUND, and as
 * `addKey`.
 */
export function removeKey(change: KeyChange, key: PublicKey): Promise<PushedHistory> {
  return amendHistory(change, (history) => {
    admissionOf(history, key);
    return withKeys(history, keysInForce(history).keys.filter((one) => one !== key), change);
  });
}

/**
 * Revokes a stolen release key, and cancels the lines after `lastKept`. If it is this machine's key, a new key replaces
 * it. The new key is stored before the push and used after it, so an interrupted revocation can be repeated. Throws as
 * `removeKey`.
 */
export async function revokeStolenKey(change: KeyChange, stolen: PublicKey, lastKept: number): Promise<PushedHistory> {
  const successors = stolen === change.signer.releaseKey.publicKey ? [nextReleaseKey().publicKey] : [];
  const outcome = await amendHistory(change, (history) => {
    const { keys } = keysInForce(history);
    // Do not revoke twice: a revocation renumbers the lines, so `lastKept` would then cancel the wrong ones.
    const isDone = !history.lines.some(({ record }) => record.kind === "keys" && record.keys.includes(stolen));
    if (isDone && successors.some((key) => keys.includes(key))) return history;
    if (!isDone && lastKept > history.lines.length) {
      throw new CellError("INVALID_ARGUMENT", `--keep ${lastKept}: the history has ${history.lines.length} lines`);
    }
    const next = keysBody(history, [...keys.filter((key) => key !== stolen), ...successors], change);
    const { authorityKey } = change;
    return revokeKey(history, { stolen, lastKept, next, authorityKey, passingKey: newSigningKey(), nowMs: Date.now() });
  });
  if (successors.length > 0) adoptNextReleaseKey();
  return outcome;
}

function withKeys(history: History, keys: readonly PublicKey[], change: KeyChange): History {
  const before = keysInForce(history);
  const body = keysBody(history, keys, change);
  const isSame = before.threshold === body.threshold && before.keys.join() === body.keys.join();
  return isSame ? history : appendRecord(history, body, [change.authorityKey], Date.now());
}

/** Builds a `keys` record. Throws if there are too few keys, rather than lower the threshold silently. */
function keysBody(history: History, listed: readonly PublicKey[], change: KeyChange): KeysBody {
  const keys = [...new Set(listed)];
  const threshold = change.threshold ?? keysInForce(history).threshold;
  if (threshold <= Math.max(1, keys.length)) return { kind: "keys", authority: history.authority, keys, threshold };
  throw new CellError(
    "INVALID_ARGUMENT",
    `a release would need ${threshold} signatures, but the number of keys would be ${keys.length}. ` +
      "Add a key first, or give a lower --threshold.",
  );
}
