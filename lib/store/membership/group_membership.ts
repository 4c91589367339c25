import { CellError, holdsWithin, MS, retryWithin, toCellError } from "../../base/mod.ts";
import { type Change, type Configuration, DEFAULTS, isVoter, membersOf, type RaftStatus } from "../../raft/mod.ts";
import { answerByMs, callerName, INTERRUPTED_RESTORE, NO_STORE, type StoreMember } from "../member/mod.ts";
import { assertAbleToLead, assertMajorityWithout } from "./change_preconditions.ts";
import { hasLeftCluster, locationOfMember, nodeOfMember, nodes } from "../identity/mod.ts";
import { placementWarnings } from "./placement_warnings.ts";
import type { Replica } from "../replica/mod.ts";
import type * as Api from "../role_api.ts";

/** The time after which a leadership transfer is requested again. */
const TRANSFER_MS = DEFAULTS.electionTimeoutMs * 1.2;
/** The retry delay for a change that found no leader. */
const RETRY_MS = 200 * MS;

/** Lists and changes the store's members. The leader makes the changes; other members forward the requests to it. */
export class GroupMembership {
  #appointedTerm: number | undefined;

  constructor(private readonly member: StoreMember) {}

  /** Whether an operator has chosen this member as the leader of the current term. */
  get isAppointed(): boolean {
    return this.member.hasReplica && this.member.replica.term === this.#appointedTerm;
  }

  status(): Api.StoreStatus {
    const { member } = this;
    if (!member.hasReplica) {
      const none = { term: 0, revision: 0, bytes: 0, bytes_max: 0, leases: 0, commit_index: 0, applied_index: 0 };
      return { state: "waiting", ...none, warnings: [this.#outageWarning()] };
    }
    const { store } = member.replica;
    const status = member.replica.status();
    const { term, leaderId, commitIndex, appliedIndex, configuration } = status;
    return {
      member: member.id!,
      state: stateOf(status, member.id!),
      ...(leaderId === undefined ? {} : { leader: leaderId }),
      term,
      revision: store.revision,
      bytes: store.bytes,
      bytes_max: store.settings.bytesMax,
      leases: store.leases.size,
      commit_index: commitIndex,
      applied_index: appliedIndex,
      warnings: leaderId === undefined ? [this.#outageWarning()] : this.#warningsOf(configuration),
    };
  }

  standing(): Api.MemberStanding {
    const status = this.status();
    const { logEnd, conflicts: { isReplaced } } = this.member;
    const isStranded = status.leader === undefined && !isReplaced;
    const diagnosis = isStranded ? this.member.diagnosis() : undefined;
    return {
      status,
      is_blank: diagnosis === NO_STORE,
      awaits_restore: diagnosis === INTERRUPTED_RESTORE,
      is_replaced: isReplaced,
      misses_voters: status.leader !== undefined &&
        this.#silentAmong(this.member.replica.status().configuration.voters).length > 0,
      ...isStranded && logEnd !== undefined && { log_end: { index: logEnd.index, term: logEnd.term } },
    };
  }

  async members(): Promise<Api.MemberStatus[]> {
    const { member } = this;
    const { leaderId } = member.replica;
    // Ask the leader if there is one. Otherwise answer from this member's own view.
    if (leaderId !== undefined && leaderId !== member.id) {
      return await member.links.call(leaderId, "members") as Api.MemberStatus[];
    }
    const { configuration, peers, lastIndex } = member.replica.status();
    const other = membersOf(configuration).includes(member.id!) ? undefined : this.#whoKnowsLeader();
    if (other !== undefined) return await member.links.call(other, "members") as Api.MemberStatus[];
    const names = new Map((await nodes() ?? []).map(({ id, name, isSelf }) => [isSelf ? "" : id, name]));
    return membersOf(configuration).map((id) => {
      const logIndex = id === member.id ? lastIndex : peers.find((peer) => peer.id === id)?.matchIndex;
      return {
        member: id,
        role: id === leaderId ? "leader" : isVoter(configuration, id) ? "voter" : "learner",
        ...placeOf(id === member.id ? member.instance : member.links.of(id)?.endpoint, names),
        is_reachable: id === member.id || member.links.isAnswering(id),
        ...(logIndex === undefined ? {} : { log_index: logIndex }),
      };
    });
  }

  /**
   * Returns a member that knows the leader, for when this member is outside the group and hears nothing from it.
   * Undefined if the caller is a member, which can search itself.
   */
  #whoKnowsLeader(): string | undefined {
    const { links, introduction: { group }, service } = this.member;
    if (group === undefined || callerName() === service) return undefined;
    return links.led(group)[0]?.introduction.member;
  }

  /** Hands leadership to a voter; resolves when it leads. Throws FAILED_PRECONDITION if it is not able to take over. */
  async transfer(to: string): Promise<void> {
    await this.#atLeader("transfer", { to }, async (replica) => {
      // Request the transfer repeatedly. Raft gives up after one election timeout, which may be too soon on a busy
      // machine.
      let untilMs = 0;
      await this.#until(async () => {
        if (replica.leaderId !== to && replica.isLeader && performance.now() > untilMs) {
          // Check first, because writes pause until the transfer succeeds or times out.
          await assertAbleToLead(this.member, to);
          replica.transferLeadership(to);
          untilMs = performance.now() + TRANSFER_MS;
        }
        return replica.leaderId === to;
      }, `handing over leadership to ${to}`);
    });
  }

  /** Like `transfer`, for an operator: the new leader then knows that it `isAppointed`. */
  async appoint(to: string): Promise<void> {
    const { member } = this;
    await this.transfer(to);
    if (to === member.id) this.#appointedTerm = member.replica.term;
    // Raft does not tell a leader why it took over, so the member that the operator called repeats the request there.
    else if (callerName() !== member.service) await member.links.call(to, "transfer", { to });
  }

  /** If this member leads and its disk is nearly full, hands leadership to a voter that has free space, if there is one. */
  async handOverIfDiskFull(): Promise<void> {
    const { member } = this;
    if (!member.hasReplica || !member.replica.isLeader || member.replica.hasHeadroom) return;
    await member.links.refresh();
    await this.handOver((id) => member.links.of(id)?.introduction.is_full !== true);
  }

  /**
   * If this member leads, transfers leadership to the reachable voter with the longest log that satisfies `willDo`, if
   * there is one.
   */
  async handOver(willDo: (id: string) => boolean = () => true): Promise<void> {
    const { member } = this;
    if (!member.hasReplica || !member.replica.isLeader) return;
    const { replica, links } = member;
    const { configuration, peers } = replica.status();
    const able = peers.filter(({ id }) => isVoter(configuration, id) && links.isAnswering(id) && willDo(id));
    const [best] = able.sort((a, b) => b.matchIndex - a.matchIndex);
    if (best !== undefined) await this.transfer(best.id);
  }

  /**
   * Removes a member, and resolves when that is done. Throws FAILED_PRECONDITION if the remaining voters would have no
   * majority.
   */
  async remove(id: string): Promise<void> {
    await this.#remove(id, ({ voters }) => assertMajorityWithout(this.member, voters, [id]));
  }

  /** Throws FAILED_PRECONDITION if removing these members would leave no reachable majority. Changes nothing. */
  async testRemoval(members: readonly string[]): Promise<void> {
    await this.#atLeader("test_removal", { members }, async (replica) => {
      await assertMajorityWithout(this.member, replica.status().configuration.voters, members);
    });
  }

  /** Removes a member. `check` runs just before the change, and throws to prevent it. */
  async #remove(id: string, check?: (configuration: Configuration) => Promise<void>): Promise<void> {
    await this.#atLeader("remove_member", { member: id }, async (replica, isAgain) => {
      const known = membersOf(replica.status().configuration);
      if (!known.includes(id)) {
        if (isAgain) return;
        throw new CellError("NOT_FOUND", `removing member ${id}: there are ${known.join(", ")}`);
      }
      await this.#change([{ kind: "remove", id }], (configuration) => !membersOf(configuration).includes(id), check);
    });
  }

  /**
   * Removes this member from the group, unless it is already removed. If it is the only voter and other members exist,
   * first waits until one of them becomes a voter.
   */
  async leave(id: string): Promise<void> {
    const { replica, links } = this.member;
    const isLast = () => replica.status().configuration.voters.join() === id;
    const { group } = this.member.introduction;
    const hasOthers = () => links.all().some(({ introduction }) => [undefined, group].includes(introduction.group));
    await this.#until(() => !isLast() || !hasOthers(), "leaving the store");
    const isMember = () => membersOf(replica.status().configuration).includes(id);
    try {
      if (isMember()) await this.remove(id);
    } catch (error) {
      // NOT_FOUND means that an operator has already removed this member without its knowledge.
      if (toCellError(error).code !== "NOT_FOUND") throw error;
    }
  }

  /**
   * Removes this member if it leads and its node has left the cluster. It would otherwise keep leading over old
   * connections while no client can find it. Members on other nodes are removed only by operators, since a machine that
   * shuts down also says goodbye, and comes back.
   */
  async leaveWithNode(): Promise<void> {
    const { member } = this;
    if (!member.hasReplica || !member.replica.isLeader) return;
    const { replica, links, id: own } = member;
    const others = membersOf(replica.status().configuration).filter((id) => id !== own);
    const isElsewhere = others.length > 0 && others.every((id) => nodeOfMember(id) !== nodeOfMember(own!));
    const isCutOff = isElsewhere && !others.some((id) => links.isAnswering(id));
    if (isCutOff && await hasLeftCluster()) await this.#remove(own!);
  }

  /** Adds a new member as a learner, which becomes a voter once it has caught up. */
  async join(id: string): Promise<void> {
    await this.#atLeader("join", { member: id }, async (replica) => {
      const { links } = this.member;
      await links.refresh();
      const known = membersOf(replica.status().configuration);
      if (known.includes(id)) return;
      // A new member in an old member's folder replaces that member, which has lost its log.
      const replaced = known.filter((old) =>
        locationOfMember(old) === locationOfMember(id) && links.of(old) === undefined && old !== this.member.id
      );
      const removals = replaced.map((old) => ({ kind: "remove", id: old }) as const);
      await this.#change([{ kind: "join", id }, ...removals], (configuration) => membersOf(configuration).includes(id));
    });
  }

  /** Makes a change when the one before it is over, and waits until it is committed. */
  async #change(
    changes: readonly Change[],
    isDone: (configuration: Configuration) => boolean,
    check?: (configuration: Configuration) => Promise<void>,
  ): Promise<void> {
    const { replica } = this.member;
    await this.#until(async () => {
      const { configuration } = replica.status();
      await check?.(configuration);
      // Try again if another membership change has happened meanwhile.
      if (replica.status().configuration !== configuration) return false;
      try {
        replica.changeMembers(changes);
        return true;
      } catch (error) {
        if (toCellError(error).code === "UNAVAILABLE" && replica.isLeader) return false;
        throw error;
      }
    }, "changing the members");
    await this.#until(() => {
      const { configuration, configurationIndex, commitIndex } = replica.status();
      if (isDone(configuration) && configurationIndex <= commitIndex) return true;
      if (replica.isLeader) return false;
      throw new CellError("UNAVAILABLE", "changing the members: the leader has changed meanwhile");
    }, "changing the members");
  }

  async #until(isDone: () => boolean | Promise<boolean>, attempt: string): Promise<void> {
    if (await holdsWithin(answerByMs() - performance.now(), isDone)) return;
    throw this.member.outage(`${attempt}: ${this.member.diagnosis()}`);
  }

  /**
   * Runs `act` if this member leads, or forwards the call to the leader. Retries while there is no leader, unless the
   * caller is another member, which retries itself. `isAgain` tells `act` that an earlier attempt may have succeeded.
   */
  async #atLeader(
    method: keyof typeof Api,
    argument: unknown,
    act: (replica: Replica, isAgain: boolean) => Promise<void>,
  ): Promise<void> {
    const untilMs = callerName() === this.member.service ? 0 : answerByMs();
    let attempts = 0;
    const attempt = async (): Promise<void> => {
      const isAgain = attempts++ > 0;
      const { replica, links } = this.member;
      if (replica.isLeader) return await act(replica, isAgain);
      if (replica.leaderId === undefined) throw this.member.outage(this.member.diagnosis());
      await links.call(replica.leaderId, method, argument);
    };
    // An error of `member.replica` means that this member has no log to wait with.
    const isTransient = (error: unknown): boolean =>
      toCellError(error).code === "UNAVAILABLE" && this.member.hasReplica;
    await retryWithin(untilMs - RETRY_MS - performance.now(), attempt, isTransient, { intervalMs: RETRY_MS });
  }

  #silentAmong(voters: readonly string[]): string[] {
    return voters.filter((id) => id !== this.member.id && !this.member.links.isAnswering(id));
  }

  #outageWarning(): string {
    const { conflicts } = this.member;
    return conflicts.isReplaced ? conflicts.warning! : this.member.diagnosis();
  }

  #warningsOf({ voters }: Configuration): string[] {
    const conflict = this.member.conflicts.warning;
    const warnings = conflict === undefined ? [] : [conflict];
    const away = this.#silentAmong(voters);
    if (away.length > 0) {
      const advice = `For a machine that is gone for good: cell consensus remove ${away[0]}`;
      warnings.push(`${away.join(", ")} cannot be reached. ${advice}`);
    }
    return [...warnings, ...placementWarnings(voters)];
  }
}

function stateOf({ role, configuration }: RaftStatus, id: string): Api.StoreStatus["state"] {
  return role === "leader" || isVoter(configuration, id) ? role : "learner";
}

/** The node and the instance of "NODE/consensus@2", or of "consensus@2" on this machine. */
function placeOf(
  endpoint: string | undefined,
  names: ReadonlyMap<string, string>,
): { node?: string; instance?: string } {
  if (endpoint === undefined) return {};
  const at = endpoint.indexOf("/");
  const node = names.get(endpoint.slice(0, Math.max(0, at)));
  return { ...(node === undefined ? {} : { node }), instance: endpoint.slice(at + 1) };
}
