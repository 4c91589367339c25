import { CellError, DAY, didYouMean } from "../../base/mod.ts";
import {
  appendVouch,
  type History,
  latestVouchesOf,
  openReleasesOf,
  type PublicKey,
  releasesByService,
  shortKey,
  type Vouch,
  vouchedHostsOf,
  vouchFor,
} from "../core/mod.ts";
import type { PushedHistory } from "../mirror/mod.ts";
import { amendHistory, type Amendment } from "./amend_history.ts";

/** The duration of the vouch for the machine that publishes an open release. */
const OWN_VOUCH_MS = 365 * DAY;

/**
 * Signs and pushes a vouch, or the end of one. Throws NOT_FOUND for an unknown service and for the end of a vouch that
 * was never given, FAILED_PRECONDITION for a service without an open release, and like `appendVouch`.
 */
export function vouchForHost(amendment: Amendment, vouch: Vouch): Promise<PushedHistory> {
  const { service, host, until } = vouch;
  const attempt = `vouching for ${shortKey(host)}`;
  return amendHistory(amendment, (history) => {
    const services = [...releasesByService(history).keys()];
    if (!services.includes(service)) {
      const hint = didYouMean(service, services);
      throw new CellError("NOT_FOUND", `${attempt}: this author has published no service ${service}.${hint}`);
    }
    const latest = latestVouchesOf(history, service).get(host);
    if (latest?.until === until) return history;
    const isEnd = Date.parse(until) === 0;
    if (isEnd && latest === undefined) {
      const hosts = vouchedHostsOf(history, service, Date.now()).join(", ") || "none";
      throw new CellError("NOT_FOUND", `${shortKey(host)} has no vouch for ${service}. The vouched hosts: ${hosts}`);
    }
    if (!isEnd && openReleasesOf(history, service).length === 0) {
      const advice = "To make one: cell registry publish FOLDER --open";
      throw new CellError("FAILED_PRECONDITION", `${attempt}: ${service} has no open release. ${advice}`);
    }
    return appendVouch(history, vouch, [amendment.signer.releaseKey], Date.now());
  });
}

/** A new vouch for the publishing machine; undefined while at least half of a whole one is left. */
export function dueOwnVouch(history: History, service: string, host: PublicKey, nowMs: number): Vouch | undefined {
  const isFresh = vouchedHostsOf(history, service, nowMs + OWN_VOUCH_MS / 2).includes(host);
  return isFresh ? undefined : vouchFor(service, host, OWN_VOUCH_MS, nowMs);
}
