import { CellError, COMMAND_SERVICE } from "../../base/mod.ts";
import { decodeMessage } from "../../raft/mod.ts";
import { assertAdmin, assertMemberCalls, callerName, type StoreMember } from "../member/mod.ts";
import { type AutomaticMembers, bootstrapStore, type GroupMembership } from "../membership/mod.ts";
import { loadSnapshot, type Submission } from "../replica/mod.ts";
import type * as Api from "../role_api.ts";
import { UntrustedCallerGuard } from "./untrusted_caller_guard.ts";

/** Implements the store's methods for operators, and the methods that members call on each other. */
export class AdminAndPeerService {
  constructor(
    private readonly service: string,
    private readonly member: StoreMember,
    private readonly membership: GroupMembership,
    /** Undefined unless Cell manages the members. */
    private readonly automatic: AutomaticMembers | undefined,
  ) {}

  status(): ReturnType<typeof Api.status> {
    return Promise.resolve(this.membership.status());
  }

  standing(): ReturnType<typeof Api.standing> {
    return Promise.resolve(this.membership.standing());
  }

  findings(): ReturnType<typeof Api.findings> {
    return Promise.resolve([...this.member.findings(), ...this.automatic?.findings() ?? []]);
  }

  members(): ReturnType<typeof Api.members> {
    return this.membership.members();
  }

  async transfer({ to }: Parameters<typeof Api.transfer>[0]): Promise<void> {
    await this.#assertAdmin();
    await (this.automatic ? this.membership.appoint(to) : this.membership.transfer(to));
  }

  async remove_member({ member }: Parameters<typeof Api.remove_member>[0]): Promise<void> {
    await this.#assertAdmin();
    await this.membership.remove(member);
  }

  async test_removal({ members }: Parameters<typeof Api.test_removal>[0]): Promise<void> {
    await this.#assertAdmin();
    await this.membership.testRemoval(members);
  }

  async *snapshot({ consistency }: Parameters<typeof Api.snapshot>[0]): ReturnType<typeof Api.snapshot> {
    const guard = new UntrustedCallerGuard(this.member);
    const store = await this.member.storeToSave(consistency);
    assertAdmin(this.service, store);
    await guard.assertAdmin(store);
    yield* store.checkpoint();
  }

  async restore(snapshot: AsyncIterable<Uint8Array>): ReturnType<typeof Api.restore> {
    // Decide before reading the snapshot whether this is a recovery, which may replace a store in use. Losing the
    // majority during the upload must not turn a plain restore into one.
    const isRecovery = this.member.isStranded;
    if (isRecovery) await this.#assertOperator();
    else await this.#assertAdmin();
    const store = await loadSnapshot(snapshot);
    await this.member.restore(store, isRecovery);
    return { revision: store.revision };
  }

  async found(): Promise<void> {
    if (!this.member.hasReplica) await bootstrapStore(this.member, this.automatic !== undefined);
  }

  identify(): ReturnType<typeof Api.identify> {
    assertMemberCalls(this.service);
    return Promise.resolve(this.member.introduction);
  }

  async deliver(batches: AsyncIterable<Uint8Array[]>): Promise<void> {
    assertMemberCalls(this.service);
    for await (const batch of batches) {
      if (!this.member.hasReplica) continue;
      const messages = batch.map(decodeMessage);
      this.member.replica.receive(messages);
      this.member.links.onMessages(messages);
    }
  }

  submit(submission: Submission): ReturnType<typeof Api.submit> {
    assertMemberCalls(this.service);
    return this.member.commands.submit(submission);
  }

  async keep_leases(leases: number[]): Promise<number[]> {
    assertMemberCalls(this.service);
    return await this.member.replica.keepAlive(leases) ?? [];
  }

  async join({ member }: Parameters<typeof Api.join>[0]): Promise<void> {
    assertMemberCalls(this.service);
    await this.membership.join(member);
  }

  /**
   * Authorizes a recovery. Without a majority the current rules are unknown, so the caller must be a shell command, and
   * an admin in this member's copy.
   */
  async #assertOperator(): Promise<void> {
    const caller = callerName();
    if (caller !== COMMAND_SERVICE && caller !== this.service) {
      throw new CellError(
        "PERMISSION_DENIED",
        `${caller} may not replace a store without a majority: only commands may`,
      );
    }
    if (this.member.logEnd !== undefined) assertAdmin(this.service, await this.member.storeToSave("stale"));
  }

  /** Throws unless the caller is an admin. A member that has just started first catches up, to learn the rules. */
  async #assertAdmin(): Promise<void> {
    const store = await this.member.storeFor("stale");
    assertAdmin(this.service, store);
    await new UntrustedCallerGuard(this.member).assertAdmin(store);
  }
}
