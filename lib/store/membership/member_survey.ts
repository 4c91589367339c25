import { answerWithin, MS, SECOND } from "../../base/mod.ts";
import type { Position } from "../../raft/mod.ts";
import { createClient, type RpcClient } from "../../rpc/mod.ts";
import type { Directory, Endpoint } from "../../rpc/routing/mod.ts";
import { chooseDirectory } from "../../service/mod.ts";
import { isLonger } from "../identity/mod.ts";
import type * as Api from "../role_api.ts";

/** A member that takes longer to connect and to answer counts as silent. */
const ANSWER_MS_MAX = 3 * SECOND;
/** The pause between two rounds of `askFor`. */
const POLL_MS = 500 * MS;

/** The status that one running member reports. */
export interface MemberReport extends Readonly<Api.MemberStanding> {
  /** Returns an open client of the member. It connects again if needed: a command closes a QUIC connection that is idle. */
  readonly connect: () => Promise<RpcClient>;
  /** The id of the member's node; undefined if it runs on this machine. */
  readonly nodeId: string | undefined;
  /** The store's members as this member knows them. Empty unless this member has a log and knows no leader. */
  readonly members: readonly Api.MemberStatus[];
  /** The last position of the member's log, if it has a copy of the store and no leader. */
  readonly logEnd: Position | undefined;
}

/** Asks each running member of a store for its status. A service's client would ask only one of them. */
export class MemberSurvey implements AsyncDisposable {
  /** The number of members that run, and have not answered the last round. */
  silent = 0;
  readonly #directory: Directory;
  readonly #clients: RpcClient[] = [];

  constructor(private readonly service: string) {
    this.#directory = chooseDirectory(service, "auto");
  }

  /** The members that answer now. The clients of earlier reports are closed. */
  async ask(): Promise<MemberReport[]> {
    this.#closeClients();
    const endpoints = await this.#directory.list(this.service);
    // A member that fails to answer counts as silent.
    const asked = endpoints.map((endpoint) => answerWithin(this.#ask(endpoint).catch(() => undefined), ANSWER_MS_MAX));
    const reports = (await Promise.all(asked)).filter((report) => report !== undefined);
    this.silent = endpoints.length - reports.length;
    return reports;
  }

  /** Asks again and again until `durationMs` is over. */
  async *askFor(durationMs: number): AsyncGenerator<MemberReport[], void, void> {
    for (const untilMs = performance.now() + durationMs; performance.now() < untilMs;) {
      await Bun.sleep(POLL_MS);
      yield await this.ask();
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#closeClients();
    this.#directory.close?.();
    return Promise.resolve();
  }

  /** Does not wait for the connections to close, because a member may hang. */
  #closeClients(): void {
    for (const client of this.#clients.splice(0)) void client.close();
  }

  async #dial(endpoint: Endpoint): Promise<RpcClient> {
    const client = createClient(await endpoint.dial("auto"), { service: this.service });
    this.#clients.push(client);
    return client;
  }

  async #ask(endpoint: Endpoint): Promise<MemberReport> {
    let client = await this.#dial(endpoint);
    const connect = async (): Promise<RpcClient> => client.draining ? client = await this.#dial(endpoint) : client;
    const standing = await client.call("standing", []) as Api.MemberStanding;
    const { status } = standing;
    const isStranded = status.member !== undefined && status.leader === undefined;
    const members = isStranded ? await client.call("members", []).catch(() => []) as Api.MemberStatus[] : [];
    // A member whose store was replaced reports no end of its log, so its current term has to do.
    const index = members.find(({ member }) => member === status.member)?.log_index;
    const logEnd = standing.log_end ?? (index === undefined ? undefined : { index, term: status.term });
    const nodeId = endpoint.id.includes("/") ? endpoint.id.split("/")[0] : undefined;
    return { ...standing, connect, nodeId, members, logEnd };
  }
}

/** The member with the most advanced copy; undefined if none has a copy. */
export function mostAdvanced(reports: readonly MemberReport[]): MemberReport | undefined {
  const copies = reports.filter(({ logEnd }) => logEnd !== undefined);
  return copies.find(({ logEnd }) => !copies.some((other) => isLonger(other.logEnd!, logEnd!)));
}

/** Whether a member runs on this machine. */
export function isHere({ nodeId }: MemberReport): boolean {
  return nodeId === undefined;
}

/** Whether a member knows a leader, so that its store has a majority. */
export function isLed({ status }: MemberReport): boolean {
  return status.leader !== undefined;
}

/** Whether a member has no data and has found no store. */
export function isBlank({ is_blank }: MemberReport): boolean {
  return is_blank;
}

/** Whether a member waits for a restore that was not finished. */
export function awaitsRestore({ awaits_restore }: MemberReport): boolean {
  return awaits_restore;
}

/** Makes a member start a new store from a snapshot. Returns the store's revision. */
export async function restoreOn({ connect }: MemberReport, snapshot: AsyncIterable<unknown>): Promise<number> {
  const client = await connect();
  return (await client.call("restore", [snapshot]) as { revision: number }).revision;
}
