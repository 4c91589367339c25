/** `cell scale`, `stop`, `restart` and `rm` of a kept service: each records its change, and follows it on all nodes. */
import type { NucleusClient } from "../../../lib/service/agent_client/mod.ts";
import { EXIT } from "../../cli/exit_code.ts";
import { nameList } from "../../terminal/name_list.ts";
import { OutcomeError } from "../../cli/outcome_error.ts";
import { say } from "../../terminal/stderr.ts";
import { warn } from "../../terminal/warn.ts";
import { followKept, settleKept } from "./follow_kept.ts";
import { answeringNodes, holderText, upText } from "./kept_words.ts";

/** Sets the number of replicas in the whole cluster. */
export async function scaleKept(nucleus: NucleusClient, service: string, count: number, detach?: true): Promise<void> {
  const before = await nucleus.kept(service);
  await nucleus.scale(service, count);
  if (before?.keep === "every-node") {
    warn([`${service} is no longer kept on every node; cell deploy FILE --keep every-node brings that back`]);
  }
  if (detach) return say(`${service}: ${count} wanted in the cluster`);
  const kept = await settleKept(nucleus, service);
  if (kept.wanted === 0) return say(`${service} is kept without replicas; the next call starts one`);
  const nodes = answeringNodes(kept);
  say(`${service} is kept: ${upText(kept)}${nodes.length === 0 ? "" : `, on ${nameList(nodes)}`}`);
}

/** Ends all replicas; the service stays kept. */
export async function stopKept(nucleus: NucleusClient, service: string, detach?: true): Promise<void> {
  await nucleus.stop(service);
  if (detach) return say(`${service}: stopping on all nodes`);
  const kept = await followKept(nucleus, service);
  const running = kept?.holders.filter(({ up }) => up > 0) ?? [];
  if (running.length > 0) {
    const lines = running.map((holder) => `\n  ${holderText(holder)}`).join("");
    throw new OutcomeError(`${service} is recorded as stopped, but still runs on:${lines}`, EXIT.failed);
  }
  say(`${service}: stopped on all nodes${await lateNote(nucleus)}`);
}

/** Replaces all replicas by fresh ones, and starts a service that was stopped. */
export async function restartKept(nucleus: NucleusClient, service: string, detach?: true): Promise<void> {
  await nucleus.restart(service);
  if (detach) return say(`${service}: restarting on all nodes`);
  say(`${service}: restarted, ${upText(await settleKept(nucleus, service))}`);
}

/** Forgets the service on all nodes. The agent refuses a `species`: a kept service has only one. */
export async function removeKept(nucleus: NucleusClient, service: string, species?: string): Promise<void> {
  await nucleus.remove(service, species);
  await followKept(nucleus, service);
  say(`${service}: removed from all nodes${await lateNote(nucleus)}`);
}

/** Names the nodes that are off: they learn of the change later. */
async function lateNote(nucleus: NucleusClient): Promise<string> {
  const off = (await nucleus.fleet()).nodes.filter(({ isLive }) => !isLive).map(({ name }) => name);
  if (off.length === 0) return "";
  return `; ${nameList(off)} ${off.length === 1 ? "is off, and follows" : "are off, and follow"} when back`;
}
