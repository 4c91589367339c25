import { memoryLinks } from "../../../net/testing/memory_links.ts";
import { CellError } from "../../../base/mod.ts";
import type { Link } from "../../../net/mod.ts";
import { createServer, type RpcServer } from "../../mod.ts";
import { finishSchema, type Method, type Schema } from "../../../schema/mod.ts";
import { until } from "../../../../test/harness/until.ts";
import type { ServerOptions } from "../../server/server_options.ts";
import type { Directory, Endpoint } from "../service_directory.ts";
import type { InstanceAdvice } from "../instance_routing_advice.ts";
import type { ConnectServiceOptions } from "../remote_service_interface.ts";
import { ServiceClient } from "../service_client.ts";

const PLAIN: Omit<Method, "gene"> = {
  params: [{ name: "input", type: { kind: "unknown" }, optional: true }],
  result: { kind: "unknown" },
};

/** What every instance of a fleet serves: `once` may not run twice, `safe` is idempotent, `brief` has 700 ms. */
export const FLEET_SCHEMA: Schema = finishSchema({
  name: "s",
  methods: {
    once: PLAIN,
    safe: { ...PLAIN, idempotent: true },
    brief: { ...PLAIN, timeoutMs: 700 },
    items: { ...PLAIN, resultStream: true },
  },
  types: {},
});

/** How an instance differs from a healthy one of this machine that answers with its id. */
export interface InstanceOptions extends Partial<Pick<Endpoint, "distance" | "release" | "health" | "load">> {
  answer?(input: unknown): unknown;
  /** The node that it runs on. @default the caller's */
  readonly node?: string;
  readonly advice?: InstanceAdvice;
  readonly server?: Partial<ServerOptions>;
  /** What connecting does instead of succeeding. */
  dial?(): Promise<void>;
}

/** A real server behind links in memory. */
export class TestInstance {
  /** The inputs of the calls that its handlers have got. */
  readonly inputs: unknown[] = [];
  readonly server: RpcServer;
  readonly #links: Link[] = [];

  constructor(readonly id: string, public options: InstanceOptions) {
    const fn = (input: unknown): unknown => {
      this.inputs.push(input);
      return this.options.answer === undefined ? id : this.options.answer(input);
    };
    this.server = createServer({
      schema: FLEET_SCHEMA,
      handlers: { once: { fn }, safe: { fn }, brief: { fn }, items: { fn: (input: unknown) => [fn(input)] } },
      instance: id,
      advice: () => this.options.advice ?? {},
      ...options.server,
    });
  }

  get endpoint(): Endpoint {
    const { distance = 0, release = 1, health = "up", load = 0 } = this.options;
    return { id: this.id, species: FLEET_SCHEMA.species, release, distance, health, load, dial: () => this.#dial() };
  }

  /** Ends its connections as the death of its process would. */
  cut(): void {
    for (const link of this.#links.splice(0)) link.destroy();
  }

  async #dial(): Promise<Link> {
    await this.options.dial?.();
    const [here, there] = memoryLinks();
    this.#links.push(there);
    this.server.accept(there);
    return here;
  }
}

/** The instances of a service "s" within this process, and their clients. */
export class TestFleet implements Directory, AsyncDisposable {
  readonly instances = new Map<string, TestInstance>();
  readonly #clients: ServiceClient[] = [];
  #started = 0;

  /** Starts `count` instances; their ids are s@1, s@2 and so on. */
  start(count: number, options: InstanceOptions = {}): TestInstance[] {
    return Array.from({ length: count }, () => {
      const instance = new TestInstance(
        `${options.node === undefined ? "" : `${options.node}/`}s@${++this.#started}`,
        options,
      );
      this.instances.set(instance.id, instance);
      return instance;
    });
  }

  kill(instance: TestInstance): void {
    this.instances.delete(instance.id);
    instance.cut();
  }

  drain(instance: TestInstance): Promise<void> {
    this.instances.delete(instance.id);
    return instance.server.drain(60_000);
  }

  /** How many calls all handlers have got. */
  get executions(): number {
    return [...this.instances.values()].reduce((sum, { inputs }) => sum + inputs.length, 0);
  }

  /** A client that is not connected yet. */
  open(options: ConnectServiceOptions = {}): ServiceClient {
    const client = new ServiceClient("s", this, options);
    this.#clients.push(client);
    return client;
  }

  /** A client that is connected to `count` instances, and has called no method. */
  async connect(options: ConnectServiceOptions = {}, count = this.instances.size): Promise<ServiceClient> {
    const client = this.open(options);
    await until(() => client.hello().then(() => client.route().instances.length >= count), `${count} connections`);
    return client;
  }

  list(): Promise<Endpoint[]> {
    return Promise.resolve([...this.instances.values()].map(({ endpoint }) => endpoint));
  }

  async find(): Promise<Endpoint[]> {
    const found = await this.list();
    if (found.length === 0) throw new CellError("NOT_FOUND", "nobody is there", { data: { started: false } });
    return found;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#clients.map((client) => client.close()));
    for (const instance of this.instances.values()) instance.cut();
  }
}

/** By answer, how many of `count` calls in a row gave it; a failure counts under its code. */
export async function tally(
  count: number,
  call: (index: number) => Promise<unknown>,
): Promise<{ [answer: string]: number }> {
  const counts: { [answer: string]: number } = {};
  for (let index = 0; index < count; index++) {
    const answer = String(await call(index).catch(({ code }: CellError) => code));
    counts[answer] = (counts[answer] ?? 0) + 1;
  }
  return counts;
}
