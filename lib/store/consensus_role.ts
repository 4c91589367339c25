import { answerWithin, SECOND, toCellError } from "../base/mod.ts";
import { dataDirectory } from "../host/home/mod.ts";
import type { Role, RoleHost } from "../service/role/mod.ts";
import type { Schema } from "../schema/mod.ts";
import { GroupService } from "./group_service.ts";
import document from "./role_schema.json" with { type: "json" };
import type { Departure } from "./member_life.ts";
import { Roster } from "./roster.ts";
import { StoreMember } from "./store_member.ts";
import { StoreService } from "./store_service.ts";
import { wantedInstances } from "./surroundings.ts";

/** A member that cannot leave in this time ends without: its process would be killed. */
const LEAVE_MS_MAX = 4 * SECOND;
/** How often a leader looks whether another member has to lead: its node has left the cluster, or its disk is nearly full. */
const LEADER_LOOK_MS = 5 * SECOND;
/** So long a leader that ends waits for another one. */
const HAND_OVER_MS_MAX = 3 * SECOND;

interface Begun {
  readonly host: RoleHost;
  readonly member: StoreMember;
  readonly roster: Roster;
}

/** The role `consensus`: one member of the cluster's store. */
export class ConsensusRole implements Role {
  #begun: Begun | undefined;
  #departure: Departure = "stays";
  #timer: ReturnType<typeof setInterval> | undefined;
  #complaint = "";

  async start(host: RoleHost): Promise<readonly object[]> {
    const { claim: { name, instance }, log } = host;
    const schema = { ...document as unknown as Schema, name };
    const member = new StoreMember({ schema, instance, folder: dataDirectory(name), log, end: () => host.end() });
    const roster = new Roster(member);
    this.#begun = { host, member, roster };
    await member.start();
    this.#timer = setInterval(() => {
      roster.leaveWithNode().catch((error) => this.#complain("leaving the store with this node", error));
      roster.handOverWithoutRoom().catch((error) => this.#complain("handing over leadership", error));
    }, LEADER_LOOK_MS);
    return [new StoreService(member), new GroupService(name, member, roster)];
  }

  /** A member that is stopped stays one. One that its node shall not have any more leaves the group first. */
  async stop(): Promise<void> {
    const { host: { claim }, member, roster } = this.#begun!;
    clearInterval(this.#timer);
    member.endStreams();
    const wanted = claim.number === undefined ? undefined : await wantedInstances(claim.name);
    if (wanted !== undefined && wanted < member.countHere()) this.#departure = await this.#leave();
    // Else the others would have to miss their leader first.
    if (this.#departure === "stays") {
      const handingOver = roster.handOver().catch((error) => this.#complain("handing over leadership", error));
      await answerWithin(handingOver, HAND_OVER_MS_MAX);
    }
    // When the service drains, nobody tells this member any more what is decided.
    await answerWithin(member.commands.settled(), HAND_OVER_MS_MAX);
  }

  draining(): void {
    this.#begun!.member.stopAsking();
  }

  async drained(): Promise<void> {
    await this.#begun!.member.close(this.#departure);
  }

  /** Logs what has failed, once for as long as the reason stays the same. */
  #complain(attempt: string, error: unknown): void {
    const line = `warn: ${attempt}: ${toCellError(error).message}`;
    if (line !== this.#complaint) this.#begun!.host.log(line);
    this.#complaint = line;
  }

  async #leave(): Promise<Departure> {
    const { host: { log }, member, roster } = this.#begun!;
    if (member.id === undefined || !member.hasReplica) return "stays";
    const { voters } = member.replica.status().configuration;
    if (member.rivals.isReplaced && voters.join() === member.id) return "ended";
    try {
      const leaving = roster.leave(member.id).then(() => true);
      if (await answerWithin(leaving, LEAVE_MS_MAX) === undefined) throw new Error(member.obstacle());
      log("this member has left the store");
      return "left";
    } catch (error) {
      log(`this member stays one of the store, and its data here: ${toCellError(error).message}`);
      return "stays";
    }
  }
}
