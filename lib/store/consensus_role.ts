import { answerWithin, SECOND, toCellError, withoutRepeats } from "../base/mod.ts";
import { dataDirectory } from "../host/home/mod.ts";
import type { Role, RoleHost } from "../service/role/mod.ts";
import type { Schema } from "../schema/mod.ts";
import { AdminAndPeerService, StagedStoreService } from "./service/mod.ts";
import document from "./role_schema.json" with { type: "json" };
import { type ExitKind, StoreMember } from "./member/mod.ts";
import { AUTOMATIC, AutomaticMembers, GroupMembership, LeaderPlacement, type SendPackage } from "./membership/mod.ts";
import { nodeOfMember, wantedInstances } from "./identity/mod.ts";

/**
 * How long a stopping store member tries to remove itself from the Raft group. After that it exits as a member, before
 * its process is killed.
 */
const LEAVE_MS_MAX = 4 * SECOND;
/**
 * How often a leader checks whether to hand over leadership, because its node has left the cluster, its disk is
 * nearly full, or another member is better placed.
 */
const LEADER_CHECK_MS = 5 * SECOND;
/** How long a stopping leader waits for another member to take over. */
const HAND_OVER_MS_MAX = 3 * SECOND;
/** How long a member that is being stopped waits for the commands that are under way. */
const SETTLE_MS_MAX = 2 * SECOND;

interface Begun {
  readonly host: RoleHost;
  readonly member: StoreMember;
  readonly membership: GroupMembership;
}

/** The role `consensus`: one member of the cluster's store. */
export class ConsensusRole implements Role {
  #begun: Begun | undefined;
  #exitKind: ExitKind = "stays";
  #timer: ReturnType<typeof setInterval> | undefined;
  #automatic: AutomaticMembers | undefined;
  readonly #logOnce = withoutRepeats((line) => this.#begun!.host.log(line));

  constructor(private readonly sendPackage: SendPackage) {}

  async start(host: RoleHost): Promise<readonly object[]> {
    const { claim: { name, instance }, log } = host;
    const schema = { ...document as unknown as Schema, name };
    const member = new StoreMember({ schema, instance, folder: dataDirectory(name), log, end: () => host.end() });
    const membership = new GroupMembership(member);
    this.#begun = { host, member, membership };
    await member.start();
    const isAutomatic = host.env[AUTOMATIC] === "true";
    const placement = isAutomatic ? new LeaderPlacement(member, membership) : undefined;
    this.#timer = setInterval(() => {
      membership.leaveWithNode().catch((error) => this.#warnOnce("leaving the store with this node", error));
      membership.handOverIfDiskFull().catch((error) => this.#warnOnce("handing over leadership", error));
      placement?.check().catch((error) => this.#warnOnce("handing over leadership", error));
    }, LEADER_CHECK_MS);
    if (isAutomatic) {
      const { UV_THREADPOOL_SIZE } = host.env;
      const env = { [AUTOMATIC]: "true", ...UV_THREADPOOL_SIZE && { UV_THREADPOOL_SIZE } };
      this.#automatic = new AutomaticMembers(member, membership, env, this.sendPackage, log);
      this.#automatic.start((error) => this.#warnOnce("changing the members", error));
    }
    return [new StagedStoreService(member), new AdminAndPeerService(name, member, membership, this.#automatic)];
  }

  /**
   * Prepares to stop. The member stays in the group, unless its node was scaled down, in which case it leaves first.
   */
  async stop(): Promise<void> {
    const { host: { claim }, member, membership } = this.#begun!;
    clearInterval(this.#timer);
    this.#automatic?.stop();
    member.beginStop();
    const wanted = claim.number === undefined ? undefined : await wantedInstances(claim.name);
    // Let the commands in flight finish first. Once this member has left or its service drains, it no longer learns
    // their results from the leader.
    member.commands.pause();
    await answerWithin(member.commands.settled(), SETTLE_MS_MAX);
    if (wanted !== undefined && wanted < member.countHere()) this.#exitKind = await this.#leave(wanted);
    // Hand over leadership, or the other members would have to wait for an election timeout.
    if (this.#exitKind === "stays") {
      const handingOver = membership.handOver().catch((error) => this.#warnOnce("handing over leadership", error));
      await answerWithin(handingOver, HAND_OVER_MS_MAX);
    }
    // Wait again, because other members may have forwarded commands to this member while it was still the leader.
    await answerWithin(member.commands.settled(), SETTLE_MS_MAX);
  }

  draining(): void {
    this.#begun!.member.stopAsking();
  }

  async drained(): Promise<void> {
    await this.#begun!.member.close(this.#exitKind);
  }

  /** Logs what has failed, once for as long as the reason stays the same. */
  #warnOnce(attempt: string, error: unknown): void {
    this.#logOnce(`warn: ${attempt}: ${toCellError(error).message}`);
  }

  /** Tries to leave the group. `wanted` is the number of members that this node keeps. */
  async #leave(wanted: number): Promise<ExitKind> {
    const { host: { log }, member, membership } = this.#begun!;
    if (member.id === undefined || !member.hasReplica) return "stays";
    const { voters } = member.replica.status().configuration;
    // If another store has replaced this one, its members on other nodes may be gone, so no majority could commit this
    // member's removal.
    const isSpread = voters.some((voter) => nodeOfMember(voter) !== nodeOfMember(member.id!));
    if (member.conflicts.isReplaced && (voters.join() === member.id || (isSpread && wanted === 0))) return "ended";
    try {
      const leaving = membership.leave(member.id).then(() => true);
      if (await answerWithin(leaving, LEAVE_MS_MAX) === undefined) throw new Error(member.diagnosis());
      log("this member has left the store");
      return "left";
    } catch (error) {
      log(`this member stays in the store, and keeps its data here: ${toCellError(error).message}`);
      return "stays";
    }
  }
}
