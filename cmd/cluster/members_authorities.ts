import { rmSync } from "node:fs";
import { type KeyHolder, type Member, type Promotion, shortNodeId } from "../../lib/service/agent_api/mod.ts";
import { connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { certainlyNotStarted, type Code, MS, retryWithin, toCellError } from "../../lib/base/mod.ts";
import { stdoutStyle, type Style } from "../terminal/color.ts";
import { ProgressLine } from "../terminal/progress_line.ts";
import { createRecoveryFile, newRecoveryKey, readRecoveryFile } from "../options/recovery_key_file.ts";
import { styleState } from "../terminal/state_color.ts";
import { say } from "../terminal/stderr.ts";
import { print, printJson, printLines } from "../terminal/stdout.ts";
import { leftColumns, titledTable } from "../terminal/table.ts";

/** The interval between attempts to add an authority while some agents or workers are still outdated. */
const POLL_MS = 500 * MS;

/**
 * The error codes that mean that the agent refused to add an authority. After any other error, such as a timeout, the
 * authority may have been added.
 */
const REFUSALS: ReadonlySet<Code> = new Set([
  "FAILED_PRECONDITION",
  "INVALID_ARGUMENT",
  "NOT_FOUND",
  "PERMISSION_DENIED",
  "RESOURCE_EXHAUSTED",
  "UNIMPLEMENTED",
]);

const COLUMNS = leftColumns(["HOLDER", "KEY", "STATE", "PROMOTED BY", "VOTES AGAINST"]);

/** The options of the actions of `cell members` that change the authorities. */
export interface AuthorityOptions {
  /** The file with the recovery key that signs the change. */
  readonly recovery?: string | undefined;
  /** How long a promotion waits for a node that is off, in milliseconds. */
  readonly waitMs: number;
}

/** `cell members holders` */
export async function listAuthorities(json: boolean): Promise<void> {
  await using agent = await connectToAgent();
  const authorities = await agent.holders();
  if (json) return await printJson(authorities);
  const members = await agent.members();
  const style = stdoutStyle();
  await printLines(titledTable(COLUMNS, authorities.map((authority) => row(authority, members, style)), style));
  if (members.length > 1) adviseOn(authorities);
}

/** `cell members promote NODE` */
export async function promote(node: string, { recovery, waitMs }: AuthorityOptions): Promise<void> {
  const signer = await readRecoveryFile(recovery);
  await using agent = await connectToAgent();
  const { holder, isNew } = await whenAccepted(() => agent.promote(node, signer), waitMs);
  if (!isNew) return say(`${holder.name} is an authority already`);
  say(
    `${holder.name} is an authority, promoted by ${holder.promotedBy}: it admits, removes and renews nodes with its own key`,
  );
  adviseOn(await agent.holders());
}

/** `cell members demote HOLDER` */
export async function demote(name: string, { recovery }: AuthorityOptions): Promise<void> {
  const signer = await readRecoveryFile(recovery);
  await using agent = await connectToAgent();
  const { holder, promoted } = await agent.demote(name, signer);
  say(`${holder.name} is no longer an authority; members that it admitted stay, and get new certificates`);
  if (promoted.length > 0) say(`the authorities that it promoted stay, too: ${promoted.join(", ")}`);
  if (holder.nodeId !== null) say(`it is still a member. If it was stolen: cell members remove ${holder.name}`);
}

/** `cell members recovery FILE`; "-" prints the key. */
export async function makeRecoveryKey(file: string, { recovery }: AuthorityOptions): Promise<void> {
  const signer = await readRecoveryFile(recovery);
  await using agent = await connectToAgent();
  const { publicKey, text } = newRecoveryKey((await agent.cluster()).cluster);
  // Write the file first, because an authority whose key nobody has would still count in every vote.
  if (file !== "-") createRecoveryFile(file, text);
  const where = file === "-" ? "on stdout" : `in ${file}`;
  const { holder } = await agent.addRecoveryKey(publicKey, signer).catch(async (error) => {
    if (!isRefusal(error)) {
      if (file === "-") await print(text);
      say(
        `the key ${where} may have become an authority. Keep it if cell members holders lists the name in its first line`,
      );
    } else if (file !== "-") rmSync(file, { force: true });
    throw error;
  });
  if (file === "-") await print(text);
  say(`${holder.name} is an authority; its key is ${where}, and nowhere else`);
  say("print it or move it to a safe place, and leave no copy on a node");
}

function isRefusal(thrown: unknown): boolean {
  const error = toCellError(thrown);
  return REFUSALS.has(error.code) || certainlyNotStarted(error);
}

/**
 * Calls `ask` to add an authority. While the agent refuses because the node is off, shows that and
 * retries for up to `waitMs`.
 */
async function whenAccepted(ask: () => Promise<Promotion>, waitMs: number): Promise<Promotion> {
  using line = new ProgressLine();
  return await retryWithin(waitMs, ask, (error) => {
    const { waitsFor } = (toCellError(error).data ?? {}) as { waitsFor?: unknown };
    if (!Array.isArray(waitsFor) || waitMs === 0) return false;
    line.update(`waiting: ${waitsFor[0]}`);
    return true;
  }, { intervalMs: POLL_MS });
}

/** Warns if the cluster has too few authorities to survive the loss or theft of one. */
function adviseOn(authorities: readonly KeyHolder[]): void {
  const [first] = authorities;
  if (authorities.length === 1) {
    say(`without ${first!.name} no node joins, is removed or is renewed. Add an authority: cell members promote NODE`);
  } else if (authorities.length === 2) {
    const how = authorities.some(({ nodeId }) => nodeId === null) ? "promote NODE" : "recovery FILE";
    say(`demoting a stolen ${first!.name} would take the votes of two other authorities. Add one: cell members ${how}`);
  }
}

function row({ name, key, nodeId, promotedBy, votes }: KeyHolder, members: readonly Member[], style: Style): string[] {
  const member = members.find(({ id }) => id === nodeId);
  const state = member === undefined ? "-" : styleState(member.state, style);
  return [name, shortNodeId(key), state, promotedBy ?? "-", votes.join(", ") || "-"];
}
