import { blockingFindings, lacksCopies, lacksNodes } from "../../lib/agent/upgrade/mod.ts";
import { CellError, MINUTE, NOT_REACHABLE, pollWithin, SECOND, toCellError } from "../../lib/base/mod.ts";
import type { Finding, Member, UpgradeStatus } from "../../lib/service/agent_api/mod.ts";
import { answeringMembers, askNodes, connectToAgent, type NodeAnswer } from "../../lib/service/agent_client/mod.ts";
import { lineOf } from "../../lib/service/findings/mod.ts";
import type { Program } from "../command/command.ts";
import { withStore } from "../store/kv/open_store.ts";
import { say } from "../terminal/stderr.ts";
import { type Target, upgradeOverSsh } from "./over_ssh.ts";
import { STATUS_MS_MAX, untilIdle, upgradeThroughAgent } from "./through_agent.ts";
import { upgradeNotes } from "./upgrade_notes.ts";

/** The number of retries, a second apart, for a node that gossip reports as alive but that does not answer. */
const RETRIES_MAX = 30;
/** The maximum wait for the data copies on an upgraded node to catch up. */
const CATCH_UP_MS_MAX = 5 * MINUTE;
/**
 * How long `cell upgrade` waits at its start for copies of service data that are already out of sync. It is short
 * because a copy's node may be off.
 */
const FIRST_CATCH_UP_MS_MAX = 30 * SECOND;

/** A node's upgrade status. */
type Survey = NodeAnswer<UpgradeStatus>;

/** The outcome of an upgrade run for one node. */
export interface NodeResult {
  readonly node: string;
  readonly result: "upgraded" | "current" | "skipped";
  readonly reason?: string;
}

/**
 * Upgrades the nodes one at a time. `host` is the ssh host of the node that the command talks to. Throws at the first
 * failure.
 */
export async function upgradeCluster(program: Program, host: string, target: Target): Promise<NodeResult[]> {
  const members = await membersInOrder(program);
  const upgraded = new Set<string>();
  const lackingBefore = await lastingLacks(members);
  for (;;) {
    const nodes = await survey(members);
    // `isCurrent` gets the new binary for each node's platform, so a missing binary stops the upgrade before any
    // node has changed.
    const behind: Survey[] = [];
    for (const node of nodes) if (!upgraded.has(node.member.id) && !await isCurrent(node, target)) behind.push(node);
    const next = behind.find((node) => whySkipped(node) === undefined);
    if (next === undefined) {
      const results = nodes.map((node): NodeResult =>
        behind.includes(node)
          ? { node: node.member.name, result: "skipped", reason: whySkipped(node)! }
          : { node: node.member.name, result: upgraded.has(node.member.id) ? "upgraded" : "current" }
      );
      return [...forgottenNodes(nodes), ...results];
    }
    if (upgraded.size > 0) await untilCopiesInSync(members, lackingBefore);
    await upgradeOne(next, host, target);
    upgraded.add(next.member.id);
  }
}

async function upgradeOne({ member, value }: Survey, host: string, target: Target): Promise<void> {
  try {
    if (!value?.isReplaceable) return await upgradeOverSsh(host, target);
    say(`${member.name}: sending the binary, then restarting`);
    const status = await upgradeThroughAgent(member, await target.binaryFor(value.platform), target.allowsDowngrade);
    for (const note of upgradeNotes(status)) say(`${member.name}: ${note}`);
  } catch (error) {
    const { code, message } = toCellError(error);
    throw new CellError(code, `the upgrade stops at ${member.name}: ${message}`, { cause: error });
  }
}

/**
 * Waits until the copies of all services' data are in sync again, since restarting a second node too early could fail
 * writes. It asks all nodes, because only the node that owns a service's data knows that a copy lags.
 */
async function untilCopiesInSync(members: readonly Member[], before: readonly Finding[]): Promise<void> {
  const read = async () => blockingFindings(await lackingCopies(members), { failing: [], findings: before });
  const [lack] = await lacksAfter(CATCH_UP_MS_MAX, read);
  if (lack === undefined) return;
  throw new CellError(
    "ABORTED",
    `the upgrade stops: ${lineOf(lack)}. Run it again when \`cell health --all\` has no such line`,
  );
}

/** Waits until `read` finds no copy that lacks data, and says once what it waits for. Returns what is left on timeout. */
function lacksAfter(timeoutMs: number, read: () => Promise<Finding[]>): Promise<Finding[]> {
  let polls = 0;
  return pollWithin(timeoutMs, read, ([lack]) => {
    if (lack !== undefined && polls++ === 0) say(`waiting for the copies of ${lineOf(lack)}`);
    return lack === undefined;
  }, { intervalMs: SECOND });
}

/**
 * Returns the findings about copies of service data that are already out of sync before the upgrade. It waits
 * briefly, since a copy may still be catching up after an interrupted upgrade, but not for a copy without a node.
 */
async function lastingLacks(members: readonly Member[]): Promise<Finding[]> {
  const absent = members.filter(({ state }) => state === "failed" || state === "left").map(({ name }) => name);
  let lacks: Finding[] = [];
  await lacksAfter(FIRST_CATCH_UP_MS_MAX, async () => {
    lacks = await lackingCopies(members);
    return lacks.filter((lack) => !lacksNodes(lack, absent));
  });
  return lacks;
}

/** The findings about copies that are out of sync, of all nodes that answer. */
async function lackingCopies(members: readonly Member[]): Promise<Finding[]> {
  const answers = await askNodes(answeringMembers(members), (agent) => agent.findings());
  return answers.flatMap(({ value }) => value?.filter(lacksCopies) ?? []);
}

/**
 * Returns the members in upgrade order. The store's leader is last, so that leadership moves only once. Concurrent runs
 * use the same order, and so contend for the same node's lock.
 */
async function membersInOrder(program: Program): Promise<Member[]> {
  await using agent = await connectToAgent({ timeoutMs: STATUS_MS_MAX });
  // Ask for the status only to fail early if the user's ssh key permits nothing but deploys.
  await agent.upgradeStatus();
  const hasStore = (await agent.discover("consensus")).length > 0;
  const voters = hasStore ? await withStore(program, (store) => store.ask("members")) : [];
  const leader = voters.find(({ role }) => role === "leader")?.member.split(".")[0];
  const rank = ({ id }: Member): number => Number(leader !== undefined && id.startsWith(leader));
  return (await agent.members()).sort((a, b) => rank(a) - rank(b) || a.name.localeCompare(b.name, "en"));
}

/** Fetches the upgrade status of all nodes, after waiting for upgrades begun by a concurrent or interrupted run. */
async function survey(members: readonly Member[]): Promise<Survey[]> {
  for (let retries = 0;;) {
    const nodes = await askNodes(members, (agent) => agent.upgradeStatus(), STATUS_MS_MAX);
    const busy = nodes.find(({ value }) => value?.isUpgrading)?.member;
    if (busy !== undefined) {
      say(`${busy.name}: waiting for the upgrade that is under way`);
      await untilIdle(busy);
      continue;
    }
    await using agent = await connectToAgent();
    const alive = new Set((await agent.members()).filter(({ state }) => state === "alive").map(({ id }) => id));
    // A live node that does not answer may be restarting its agent for another run.
    const silent = nodes.find(({ member, error }) => error?.code === "UNAVAILABLE" && alive.has(member.id));
    if (silent === undefined || ++retries > RETRIES_MAX) return nodes;
    await Bun.sleep(SECOND);
  }
}

/**
 * Returns results for nodes that were shut down cleanly. The agent drops them from its member list when it restarts.
 */
function forgottenNodes(nodes: readonly Survey[]): NodeResult[] {
  const remembered = nodes.find(({ member }) => member.isSelf)?.value?.rememberedNodes ?? [];
  const names = remembered.filter(({ id, name }) =>
    !nodes.some(({ member }) => member.id === id || member.name === name)
  );
  return [...new Set(names.map(({ name }) => name))].map((node) => ({
    node,
    result: "skipped",
    reason: `it is ${NOT_REACHABLE}. Check that machine. If it is gone for good: cell members remove ${node}`,
  }));
}

async function isCurrent({ value }: Survey, target: Target): Promise<boolean> {
  if (value === undefined) return false;
  const { sha256 } = await target.binaryFor(value.platform);
  return value.sha256 === sha256 && value.failure?.sha256 !== sha256;
}

function whySkipped({ member, value, error }: Survey): string | undefined {
  if (error !== undefined) return error.message;
  if (value?.isReplaceable || member.isSelf) return undefined;
  return `its agent may not replace its binary. Add --ssh USER@${member.name}`;
}
