import { alignedDelayMs, answerWithin, holdsWithin, notStartedError, SECOND } from "../../base/mod.ts";
import { createClient, outsideCalls, type RpcClient } from "../../rpc/mod.ts";
import { type Message, REST_ROUND } from "../../raft/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import type { Directory, Endpoint } from "../../rpc/routing/mod.ts";
import { chooseDirectory } from "../../service/mod.ts";
import { isIdentifyDue, isIntroductionCurrent, type LeaderView, type MemberContact } from "./identify_schedule.ts";
import { RaftMessageStream } from "./raft_message_stream.ts";
import type * as Api from "../role_api.ts";

/** How often a store member lists the other instances of its service. Each listing reads one folder. */
const POLL_MS = 1 * SECOND;
/** How long a refresh waits for instances to answer. Connecting to a dead machine would take much longer. */
const ANSWER_MS_MAX = 1 * SECOND;
/** The timeout of an `identify` call. The instance is asked again at the next refresh. */
const IDENTIFY_MS_MAX = 2 * SECOND;
/** An instance that has not been heard for this long counts as absent. */
const SILENT_MS = 4 * SECOND;

/** An instance's answer to `identify`: its member id, store and leader. */
export type Introduction = Awaited<ReturnType<typeof Api.identify>>;

/** A connection to another instance of the store's service. */
export interface MemberLink extends MemberContact {
  /** The instance's name, such as "consensus@2", prefixed by its node's id if it is remote. */
  readonly endpoint: string;
  /** The instance's network address, if it is on another node. */
  readonly place: string | undefined;
  readonly client: RpcClient;
  readonly messages: RaftMessageStream;
  readonly introduction: Introduction;
}

/** The options of `MemberLinks`. */
export interface MemberLinksOptions {
  readonly schema: Schema;
  /** The name of this process's instance. */
  readonly instance: string;
  /** Returns this member's id and leader. */
  own(): LeaderView;
  /** An instance has introduced itself for the first time, or differently than before. */
  onLink(): void;
}

/**
 * Maintains connections to all other instances of the store's service, on this machine and in the cluster's catalog.
 * Each instance reports its member id. That is trusted if the instance has the service's certificate, or runs locally
 * with the same user's rights.
 */
export class MemberLinks {
  readonly #directory: Directory;
  readonly #links = new Map<string, MemberLink>();
  readonly #busy = new Set<string>();
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isClosed = false;

  constructor(private readonly options: MemberLinksOptions) {
    const { schema: { name: service }, instance } = options;
    this.#directory = chooseDirectory(service, "auto", { service, instance });
    this.#directory.onChange?.(() => void this.#poll("due"));
  }

  /**
   * Lists and connects to the instances, now and then periodically. Resolves when the responsive instances have
   * identified themselves.
   */
  refresh(): Promise<void> {
    return this.#poll("all");
  }

  /** Notes the Raft messages that another member has delivered. */
  onMessages(messages: readonly Message[]): void {
    const heartbeat = messages.find((one) => one.kind === "heartbeat" || one.kind === "heartbeat_answer");
    if (heartbeat === undefined) return;
    const isRest = heartbeat.round === REST_ROUND;
    // A leader lets a follower rest only while all members answer, so that heartbeat is news of them all. A silent
    // instance may have been removed from the group.
    const heard = isRest && heartbeat.kind === "heartbeat" ? this.answering() : [this.of(heartbeat.from)];
    const nowMs = performance.now();
    for (const link of heard) {
      if (link === undefined || !isIntroductionCurrent(this.options.own(), link, nowMs)) continue;
      link.heardAtMs = nowMs;
      if (isRest) link.restedAtMs = nowMs;
    }
  }

  #isDue({ id, place }: Endpoint): boolean {
    const link = this.#links.get(id);
    return link === undefined || link.place !== place || isIdentifyDue(this.options.own(), link, performance.now());
  }

  async #poll(which: "all" | "due"): Promise<void> {
    clearTimeout(this.#timer);
    if (this.#isClosed) return;
    this.#timer = setTimeout(() => void this.#poll("due"), alignedDelayMs(POLL_MS));
    try {
      const endpoints = await outsideCalls(() => this.#directory.list(this.options.schema.name));
      const others = endpoints.filter(({ id }) => id !== this.options.instance);
      const asked = others.filter((endpoint) => which === "all" || this.#isDue(endpoint));
      await answerWithin(Promise.all(asked.map((endpoint) => this.#connect(endpoint))), ANSWER_MS_MAX);
    } catch {
      // Keep the existing links if listing fails.
    }
  }

  all(): MemberLink[] {
    return [...this.#links.values()];
  }

  /** The link to a member. After a restart, the link to its previous process may still be open, so the latest one counts. */
  of(member: string): MemberLink | undefined {
    let latest: MemberLink | undefined;
    for (const link of this.#links.values()) {
      if (link.introduction.member === member && link.introducedAtMs > (latest?.introducedAtMs ?? -1)) latest = link;
    }
    return latest;
  }

  /** Returns the links whose instances have been heard recently. */
  answering(): MemberLink[] {
    const sinceMs = performance.now() - SILENT_MS;
    return this.all().filter(({ heardAtMs }) => heardAtMs > sinceMs);
  }

  /**
   * Returns the links to the answering members of store `group` that know a leader. A known leader shows that the store
   * has a majority.
   */
  led(group: string): MemberLink[] {
    return this.answering().filter(({ introduction }) =>
      introduction.group === group && introduction.leader !== undefined
    );
  }

  isAnswering(member: string): boolean {
    return this.answering().some(({ introduction }) => introduction.member === member);
  }

  /** Returns those of `members` that answer now. Each gets `SILENT_MS`, in case its machine is busy. */
  async present(members: readonly string[]): Promise<string[]> {
    if (members.some((member) => this.of(member) === undefined)) await this.refresh();
    const answers = await Promise.all(members.map(async (member) => {
      const client = this.of(member)?.client;
      if (client === undefined) return [];
      const asked = outsideCalls(() => client.call("identify", [], { timeoutMs: SILENT_MS })) as Promise<
        Introduction
      >;
      return await asked.then((introduction) => introduction.member === member ? [member] : [], () => []);
    }));
    return answers.flat();
  }

  /** Sends messages. Those to members that are not linked are lost. */
  send(messages: readonly Message[]): void {
    for (const [member, group] of Map.groupBy(messages, ({ to }) => to)) {
      this.of(member)?.messages.send(group);
    }
  }

  /** Calls a method of another member. Throws UNAVAILABLE, as not started, if there is no link to it. */
  call(member: string, method: keyof typeof Api, ...args: unknown[]): Promise<unknown> {
    const link = this.of(member);
    if (link !== undefined) return outsideCalls(() => link.client.call(method, args));
    const error = notStartedError("UNAVAILABLE", `calling member ${member}: it is not reachable`);
    return Promise.reject(error);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    this.#directory.close?.();
    await Promise.all(this.all().map(({ client }) => client.close()));
  }

  /**
   * Connects to an instance. If it is already linked, identifies it again, since it may have a new member id or have
   * found its store.
   */
  async #connect(endpoint: Endpoint): Promise<void> {
    const { id, place } = endpoint;
    // Dialing a process that has just ended takes seconds to fail, and must not hold up the link to its successor.
    const target = `${id} ${place}`;
    if (this.#busy.has(target)) return;
    this.#busy.add(target);
    try {
      const known = this.#links.get(id);
      if (known?.place === place && known !== undefined) return await this.#introduce(id, place, known.client);
      // A different address means a new process with the same instance name, so close the old link.
      void known?.client.close();
      const { schema } = this.options;
      const link = await outsideCalls(() => endpoint.dial("auto"));
      const client: RpcClient = createClient(link, {
        schema,
        service: schema.name,
        callerService: schema.name,
        onDraining: () => this.#drop(id, client),
      });
      await this.#introduce(id, place, client);
    } catch {
      // The instance is starting, stopping or unreachable. The next refresh tries again.
    } finally {
      this.#busy.delete(target);
    }
  }

  async #introduce(endpoint: string, place: string | undefined, client: RpcClient): Promise<void> {
    try {
      const asked = outsideCalls(() => client.call("identify", [], { timeoutMs: IDENTIFY_MS_MAX }));
      const introduction = await asked as Introduction;
      if (this.#isClosed || client.draining) return void client.close();
      const known = this.#links.get(endpoint);
      const messages = known?.client === client ? known.messages : new RaftMessageStream(client);
      const times = { introducedAtMs: performance.now(), heardAtMs: performance.now() };
      this.#links.set(endpoint, { ...known, endpoint, place, client, messages, introduction, ...times });
      if (known?.client !== client || !Bun.deepEquals(known.introduction, introduction)) this.options.onLink();
    } catch (error) {
      if (this.#links.get(endpoint)?.client !== client) void client.close();
      throw error;
    }
  }

  #drop(endpoint: string, client: RpcClient): void {
    const link = this.#links.get(endpoint);
    if (link?.client === client) {
      link.messages.end();
      this.#links.delete(endpoint);
    }
    void closeWhenDone(client);
  }
}

/**
 * Closes a client once its calls have finished. A draining instance waits for its clients, and still owes them answers.
 */
async function closeWhenDone(client: RpcClient): Promise<void> {
  await holdsWithin(Infinity, () => client.inFlight === 0);
  await client.close();
}
