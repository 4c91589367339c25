import { alignedDelayMs, backoffMs, CellError, holdsWithin, MINUTE, SECOND, toCellError } from "../../base/mod.ts";
import { membersOf } from "../../raft/mod.ts";
import type { DeployRequest, Member as Node } from "../../service/agent_api/mod.ts";
import { type AgentClient, connectToAgent } from "../../service/agent_client/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import { nodeOfMember } from "../identity/mod.ts";
import type { StoreMember } from "../member/mod.ts";
import type { MemberStatus } from "../role_api.ts";
import {
  GONE_MS,
  hasUsersMember,
  type MemberChange,
  MEMBERS_WANTED,
  nextChange,
  nodeOf,
  type StoreNode,
  storeNodesOf,
} from "./automatic_plan.ts";
import { AUTOMATIC } from "./bootstrap_store.ts";
import type { GroupMembership } from "./group_membership.ts";

const CHECK_MS = 2 * SECOND;
/** The leader of a complete store looks for a member to move to a node that stays up, in pauses that grow to this. */
const REVIEW_MS_MAX = 5 * MINUTE;
const ASK_MS_MAX = 10 * SECOND;
const JOIN_MS_MAX = 30 * SECOND;
/**
 * How long automatic membership skips a node that refused to run a store member. It also pauses this long after finding
 * a member that a user deployed.
 */
const PAUSE_MS = 1 * MINUTE;
/** Refusals that follow each other for this long are a finding. A single one may be a timeout. */
const REFUSED_MS = 5 * MINUTE;

/** Sends a package of this node to another node's agent. */
export type SendPackage = (agent: AgentClient, sha256: string) => Promise<void>;

/**
 * Reports whether Cell deployed the member on `node` automatically. A user's deploy removes the variable that marks
 * this.
 */
export async function isAutomaticOn(node: string, service: string): Promise<boolean> {
  await using agent = await connectToAgent({ node, timeoutMs: ASK_MS_MAX });
  const request = await deploymentOn(agent, service);
  // Treat a member whose deployment was removed as automatic, not as deployed by a user.
  return request === undefined ||
    (await agent.previewDeploy({ ...request, env: {} })).turnsOff?.includes(AUTOMATIC) === true;
}

/**
 * Deploys and removes store members automatically while this member leads, as an operator on its node would. See
 * automatic_plan.ts.
 */
export class AutomaticMembers {
  readonly #refusedUntilMs = new Map<string, number>();
  /** The latest refusal of a node, and the start of the series that it belongs to. */
  #refusal = { text: "", atMs: -Infinity, sinceMs: -Infinity };
  #silentSinceMs = new Map<string, number>();
  #learningSinceMs = new Map<string, number>();
  #pausedUntilMs = 0;
  #reviews = 0;
  #reviewAtMs = 0;
  #timer: Timer | undefined;

  /** `env` holds the environment variables with which new store members are deployed. */
  constructor(
    private readonly member: StoreMember,
    private readonly membership: GroupMembership,
    private readonly env: Readonly<Record<string, string>>,
    private readonly sendPackage: SendPackage,
    private readonly log: (line: string) => void,
  ) {}

  start(onError: (error: unknown) => void): void {
    const check = () => void this.#check().catch(onError).then(() => this.#timer && this.start(onError));
    this.#timer = setTimeout(check, alignedDelayMs(CHECK_MS));
  }

  stop(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  /** Reports that nodes keep refusing the members that the store lacks. */
  findings(): KnownFinding[] {
    const { text, atMs, sinceMs } = this.#refusal;
    if (!this.#isRefused || atMs - sinceMs < REFUSED_MS || !this.#isLeading) return [];
    const { id, links, replica } = this.member;
    const answering = replica.status().configuration.voters.filter((one) => one === id || links.isAnswering(one));
    if (answering.length >= MEMBERS_WANTED) return [];
    return [{ code: "store-incomplete", text: `the store may not survive the loss of a machine, because ${text}` }];
  }

  /** Whether the last attempt to add a member was refused. The next one follows after `PAUSE_MS`. */
  get #isRefused(): boolean {
    return performance.now() - this.#refusal.atMs < 2 * PAUSE_MS;
  }

  get #isLeading(): boolean {
    const { member } = this;
    return this.#timer !== undefined && member.hasReplica && member.replica.isLeader && !member.conflicts.isReplaced;
  }

  /** Whether the store has all its members, and all of them answer. Finding that out takes no call. */
  get #isComplete(): boolean {
    const { id, links, replica } = this.member;
    const members = membersOf(replica.status().configuration);
    return members.length === MEMBERS_WANTED && members.every((member) => member === id || links.isAnswering(member));
  }

  async #check(): Promise<void> {
    const nowMs = performance.now();
    if (!this.#isLeading) this.#learningSinceMs.clear();
    if (!this.#isLeading || nowMs < this.#pausedUntilMs) return this.#silentSinceMs.clear();
    if (this.#isComplete) {
      if (nowMs < this.#reviewAtMs) return this.#silentSinceMs.clear();
      this.#reviewAtMs = nowMs + backoffMs(++this.#reviews, CHECK_MS, REVIEW_MS_MAX);
    }
    const members = await this.membership.members();
    const silent = members.filter(({ is_reachable }) => !is_reachable);
    this.#silentSinceMs = new Map(silent.map(({ member }) => [member, this.#silentSinceMs.get(member) ?? nowMs]));
    const learners = members.filter(({ role }) => role === "learner");
    this.#learningSinceMs = new Map(learners.map(({ member }) => [member, this.#learningSinceMs.get(member) ?? nowMs]));
    await using agent = await connectToAgent({ timeoutMs: ASK_MS_MAX });
    const known = await agent.members();
    if (known.length === 1) return;
    // The replacement of a silent member does not wait for other nodes' agents.
    const asked = silent.length === 0 ? members : [];
    const intermittent = known.length > MEMBERS_WANTED ? await intermittentNodes(agent, asked, known) : [];
    const nodes = storeNodesOf(await agent.fleet(), known, this.member.id!).map((node) => ({
      ...node,
      isAble: node.isAble && nowMs >= (this.#refusedUntilMs.get(node.id) ?? 0),
      witnesses: intermittent.filter((ids) => ids.includes(node.id)).length,
    }));
    const silentMsOf = (member: string) => nowMs - (this.#silentSinceMs.get(member) ?? nowMs);
    const learningMsOf = (member: string) => nowMs - (this.#learningSinceMs.get(member) ?? nowMs);
    const { service } = this.member;
    const live = nodes.filter(({ isLive }) => isLive);
    const change = nextChange(members, nodes, silentMsOf, learningMsOf) ??
      await removalOfUndeployed(silent.filter(({ member }) => silentMsOf(member) >= GONE_MS), live, service);
    if (change === undefined) return;
    if (await hasUsersMember(members, live, change, (node) => isAutomaticOn(node, service))) {
      this.#pausedUntilMs = nowMs + PAUSE_MS;
      return;
    }
    const request = await deploymentOn(agent, service);
    if (request === undefined || !this.#isLeading) return;
    if ("remove" in change) {
      const { remove } = change;
      if (remove !== this.member.id) return await this.#remove(remove, nodeOf(remove, live)?.id, members);
      // A leader does not remove itself. The next leader asks the same agents, and comes to the same result.
      return await this.membership.handOver();
    }
    await this.#add(change.add, { ...request, env: this.env });
    // Check again at once, to remove the member that was replaced. Until then the store has four members, and a
    // majority needs all three others.
    await this.#check();
  }

  /**
   * Deploys a member on each node, after checking that all of them accept it. Two members are less available than one.
   */
  async #add(nodes: readonly string[], request: DeployRequest): Promise<void> {
    await this.#onEach(nodes, async (agent, node) => {
      if (await deploymentOn(agent, request.service)) {
        const advice = `If it does not join, remove it: cell rm ${request.service} --on ${node}`;
        throw new CellError("ALREADY_EXISTS", `it has one that has not joined. ${advice}`);
      }
      await this.sendPackage(agent, request.package);
      await agent.previewDeploy(request);
    });
    await this.#onEach(nodes, async (agent, node) => {
      await agent.deploy(request);
      this.log(`${(await agent.cluster()).node} gets a member`);
      const hasVote = () =>
        this.member.replica.status().configuration.voters.some((id) => node.startsWith(nodeOfMember(id)));
      await holdsWithin(JOIN_MS_MAX, () => !this.#isLeading || hasVote());
    });
  }

  async #onEach(nodes: readonly string[], work: (agent: AgentClient, node: string) => Promise<void>): Promise<void> {
    for (const node of nodes) {
      try {
        await using agent = await connectToAgent({ node, timeoutMs: ASK_MS_MAX });
        await work(agent, node);
      } catch (cause) {
        const atMs = performance.now();
        const text = `node ${node} gets no member: ${toCellError(cause).message}`;
        this.#refusedUntilMs.set(node, atMs + PAUSE_MS);
        this.#refusal = { text, atMs, sinceMs: this.#isRefused ? this.#refusal.sinceMs : atMs };
        throw new CellError("UNAVAILABLE", text, { cause });
      }
    }
  }

  /** Removes a member and then its deployment. If the deployment survives, its member rejoins and is removed again. */
  async #remove(id: string, node: string | undefined, members: readonly MemberStatus[]): Promise<void> {
    await this.membership.remove(id);
    this.log(`member ${id} is removed: ${members.length - 1} remain`);
    const onNode = members.filter(({ member }) => nodeOfMember(member) === nodeOfMember(id));
    // Keep a deployment that runs other members too. A silent member does not rejoin through it.
    const isShared = onNode.length > 1 && onNode.some(({ member, is_reachable }) => member === id && !is_reachable);
    if (node === undefined || isShared) return;
    await using agent = await connectToAgent({ node, timeoutMs: ASK_MS_MAX });
    const { service } = this.member;
    if (await deploymentOn(agent, service) === undefined) return;
    // The next member may fail on that node too, so other nodes get their turn.
    const hasFailed = members.some(({ member, role }) => member === id && role === "learner");
    if (hasFailed) this.#refusedUntilMs.set(node, performance.now() + PAUSE_MS);
    await agent.remove(service);
  }
}

/**
 * Returns the nodes that come and go: one list from this node's agent, and one from that of each other member. A node
 * cannot count its own absences: it does not run during them, or takes them for those of the others.
 */
async function intermittentNodes(
  ownAgent: AgentClient,
  members: readonly MemberStatus[],
  known: readonly Node[],
): Promise<string[][]> {
  const own = await ownAgent.intermittentNodes();
  const answers = await Promise.allSettled(members.map(async ({ member }) => {
    const node = nodeOf(member, known);
    if (node?.state !== "alive" || node.isSelf) return [];
    await using agent = await connectToAgent({ node: node.id, timeoutMs: ASK_MS_MAX });
    return await agent.intermittentNodes();
  }));
  // An agent that does not answer is no witness, and must not prevent other changes.
  return [own, ...answers.map((answer) => answer.status === "fulfilled" ? answer.value : [])];
}

/**
 * Returns the removal of a member that cannot return, because its node has no deployment any more. `cell rm` leaves such
 * a member behind if it runs during a partition.
 */
async function removalOfUndeployed(
  gone: readonly MemberStatus[],
  liveNodes: readonly StoreNode[],
  service: string,
): Promise<MemberChange | undefined> {
  const isUndeployed = async (node: string): Promise<boolean> => {
    await using agent = await connectToAgent({ node, timeoutMs: ASK_MS_MAX });
    return await deploymentOn(agent, service) === undefined;
  };
  for (const { member } of gone) {
    const node = nodeOf(member, liveNodes);
    // An agent that does not answer may still have its deployment.
    if (node !== undefined && await isUndeployed(node.id).catch(() => false)) return { remove: member };
  }
  return undefined;
}

/** The request that deploys a node's package of the store again; undefined if the node has none. */
async function deploymentOn(agent: AgentClient, service: string): Promise<DeployRequest | undefined> {
  const release = (await agent.status()).services.find(({ name }) => name === service)?.releases.at(-1);
  return release && { service, package: release.package, mode: "deploy" };
}
