import { alignedDelayMs, answerWithin, CellError, MS, SECOND } from "../../base/mod.ts";
import { createClient, outsideCalls, type RpcClient } from "../../rpc/mod.ts";
import type { Message } from "../../raft/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import type { Directory, Endpoint } from "../../rpc/routing/mod.ts";
import { chooseDirectory } from "../../service/mod.ts";
import { RaftMessageStream } from "./raft_message_stream.ts";
import type { Submission } from "../replica/mod.ts";
import type * as Api from "../role_api.ts";

/** How often the instances are listed: that costs one read of a folder. */
const POLL_MS = 1 * SECOND;
/** A refresh waits no longer for instances that do not answer: connecting to a machine that is gone takes long. */
const ANSWER_MS_MAX = 1 * SECOND;
/** An instance that does not say who it is in this time is asked again at the next refresh. */
const IDENTIFY_MS_MAX = 2 * SECOND;
/** One that has not said who it is for so long is not there. */
const SILENT_MS = 4 * SECOND;
/** How often to check whether an instance that ends has given its answers. */
const DONE_POLL_MS = 20 * MS;

/** Whom an instance says that it is. */
export type Introduction = Awaited<ReturnType<typeof Api.identify>>;

/** Another instance of the service. */
export interface MemberLink {
  /** The instance: "consensus@2", with its node's id in front if that is another one. */
  readonly endpoint: string;
  /** Where it listens, if it is on another node. */
  readonly place: string | undefined;
  readonly client: RpcClient;
  readonly messages: RaftMessageStream;
  readonly introduction: Introduction;
  readonly introducedAtMs: number;
}

/** How the links are made. */
export interface MemberLinksOptions {
  readonly schema: Schema;
  /** The instance that this process plays. */
  readonly instance: string;
  /** An instance has introduced itself for the first time, or differently than before. */
  onLink(): void;
}

/**
 * Links to all other instances of the service: those of this machine and, through the catalog, those of the cluster. Each
 * says which member it is. Whoever has the service's certificate, or on this machine its user's rights, is believed.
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
    this.#directory.onChange?.(() => void this.refresh());
  }

  /** Lists the instances, now and from now on; resolves when those that answer at once have said who they are. */
  async refresh(): Promise<void> {
    clearTimeout(this.#timer);
    if (this.#isClosed) return;
    this.#timer = setTimeout(() => void this.refresh(), alignedDelayMs(POLL_MS));
    try {
      const endpoints = await outsideCalls(() => this.#directory.list(this.options.schema.name));
      const others = endpoints.filter(({ id }) => id !== this.options.instance);
      await answerWithin(Promise.all(others.map((endpoint) => this.#connect(endpoint))), ANSWER_MS_MAX);
    } catch {
      // What was found before still holds.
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

  /** Those that have said who they are a moment ago. */
  answering(): MemberLink[] {
    const sinceMs = performance.now() - SILENT_MS;
    return this.all().filter(({ introducedAtMs }) => introducedAtMs > sinceMs);
  }

  /** Those of them that belong to this store and know its leader: there is a majority. */
  led(group: string): MemberLink[] {
    return this.answering().filter(({ introduction }) =>
      introduction.group === group && introduction.leader !== undefined
    );
  }

  isAnswering(member: string): boolean {
    return this.answering().some(({ introduction }) => introduction.member === member);
  }

  /** Asks members whether they are there. A member on a busy machine has as long to answer as any silence may last. */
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

  submit(to: string, submission: Submission): Promise<(Uint8Array | null)[]> {
    return this.call(to, "submit", submission) as Promise<(Uint8Array | null)[]>;
  }

  /** Calls a method of another member. Throws UNAVAILABLE, as not started, if there is no link to it. */
  call(member: string, method: keyof typeof Api, ...args: unknown[]): Promise<unknown> {
    const link = this.of(member);
    if (link !== undefined) return outsideCalls(() => link.client.call(method, args));
    const error = new CellError("UNAVAILABLE", `calling member ${member}: it is not reachable`, {
      data: { started: false },
    });
    return Promise.reject(error);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    this.#directory.close?.();
    await Promise.all(this.all().map(({ client }) => client.close()));
  }

  /** Who is linked already introduces itself again: it may have become another member, or have found its store. */
  async #connect(endpoint: Endpoint): Promise<void> {
    const { id, place } = endpoint;
    // Dialing a process that has just ended takes seconds to fail, and must not hold up the link to its successor.
    const target = `${id} ${place}`;
    if (this.#busy.has(target)) return;
    this.#busy.add(target);
    try {
      const known = this.#links.get(id);
      if (known?.place === place && known !== undefined) return await this.#introduce(id, place, known.client);
      // A process that listens elsewhere is another one of the same name.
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
      // It is starting or ending, or out of reach: the next refresh tells.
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
      this.#links.set(endpoint, { endpoint, place, client, messages, introduction, introducedAtMs: performance.now() });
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

/** An instance that ends waits for its clients, and still owes them answers. */
async function closeWhenDone(client: RpcClient): Promise<void> {
  while (client.inFlight > 0) await Bun.sleep(DONE_POLL_MS);
  await client.close();
}
