import { CellError } from "../../../../base/mod.ts";
import type { LinkTransport } from "../../../../net/mod.ts";
import type { CallObserver, Hello, RpcClient, RunningCall } from "../../../mod.ts";
import { finishSchema, type Schema } from "../../../../schema/mod.ts";
import type { Directory, Endpoint, KeptSpecies, SearchScope } from "../../service_directory.ts";

/** What a test knows of an instance. */
export interface FakeInstance {
  readonly id: string;
  readonly species: string;
  readonly release: number;
  readonly distance: 0 | 1 | 2 | 3;
  /** Another one stands for another process. */
  place: string;
  /** Whether connecting to it fails, or never ends, although it is listed. */
  reach: "reachable" | "refuses" | "silent";
  /** See `Endpoint.isSilent`. */
  isSilent: boolean;
  fasterTransport: "quic" | "tls";
  /** Says nothing when it is asked who it is. */
  isHung: boolean;
  readonly connections: Set<FakeClient>;
}

/** A service whose instances come and go as a test wants, without sockets or time. */
export class FakeService implements Directory {
  readonly instances = new Map<string, FakeInstance>();
  /** How often instances were listed, and connected to. */
  lists = 0;
  dials = 0;
  onFind: (reach: SearchScope) => void = () => {};
  kept: KeptSpecies | undefined;
  onWake: (species: string) => void = () => {};
  #onDial: () => void = () => {};
  #onChange: () => void = () => {};

  start(number: number, options: Partial<Pick<FakeInstance, "species" | "release" | "distance">> = {}): FakeInstance {
    const { species = "a", release = 1, distance = 0 } = options;
    const connections = new Set<FakeClient>();
    const id = `s@${number}`;
    const place = "first";
    const instance: FakeInstance = {
      id,
      species,
      release,
      distance,
      place,
      reach: "reachable",
      isSilent: false,
      fasterTransport: "quic",
      isHung: false,
      connections,
    };
    this.instances.set(instance.id, instance);
    return instance;
  }

  /** Takes no further calls, and no further connections. */
  drain(instance: FakeInstance): void {
    this.instances.delete(instance.id);
    for (const client of instance.connections) client.draining = true;
  }

  kill(instance: FakeInstance): void {
    this.drain(instance);
    for (const client of [...instance.connections]) client.lose();
  }

  onChange(listener: () => void): void {
    this.#onChange = listener;
  }

  /** Says that something has changed. */
  tell(): void {
    this.#onChange();
  }

  /** Is listed no more, and says nothing. */
  vanish(instance: FakeInstance): void {
    this.instances.delete(instance.id);
  }

  list(): Promise<Endpoint[]> {
    this.lists++;
    const endpoint = ({ id, species, release, distance, place, isSilent, fasterTransport }: FakeInstance) => ({
      id,
      species,
      release,
      distance,
      place,
      isSilent,
      fasterTransport,
      dial: () => Promise.reject(new Error("a pool connects by its own function")),
    });
    return Promise.resolve([...this.instances.values()].map(endpoint));
  }

  async find(_service: string, reach: SearchScope = "near"): Promise<Endpoint[]> {
    this.onFind(reach);
    const found = await this.list();
    if (found.length === 0) throw new CellError("NOT_FOUND", "nobody is there", { data: { started: false } });
    return found;
  }

  keptSpecies(): KeptSpecies | undefined {
    return this.kept;
  }

  async wake(_service: string, species: string): Promise<Endpoint[]> {
    this.onWake(species);
    return (await this.list()).filter((endpoint) => endpoint.species === species);
  }

  /** The client behind a connection of a pool. */
  clientOf({ client }: { client: RpcClient }): FakeClient {
    if (client instanceof FakeClient) return client;
    throw new Error("this connection is not of a fake service");
  }

  /** Resolves when an instance is being connected to. */
  nextDial(): Promise<void> {
    return new Promise((resolve) => this.#onDial = resolve);
  }

  readonly connect = async ({ id }: Endpoint): Promise<RpcClient> => {
    this.dials++;
    this.#onDial();
    await Promise.resolve();
    const instance = this.instances.get(id);
    if (instance === undefined || instance.reach === "refuses") {
      throw new CellError("UNAVAILABLE", `${id} is gone`, { data: { started: false } });
    }
    if (instance.reach === "silent") return new Promise(() => {});
    return new FakeClient(instance);
  };
}

const SCHEMA = finishSchema({ name: "s", methods: {}, types: {} });
const HELLO: Hello = {
  protocol: 1,
  service: "s",
  instance: "s",
  species: SCHEMA.species,
  pid: 1,
  uid: 0,
  startedAt: 0,
  messageBytesMax: 1,
  connectionCallsMax: 1,
};
const CALL: RunningCall = {
  name: "m",
  args: [],
  options: undefined,
  madeAt: 0,
  timedAt: 0,
  deadlineAt: Infinity,
  ownDeadlineAt: Infinity,
  isSent: true,
  isUnread: true,
  hasStreams: false,
  canBeHedged: false,
  beginHedge: unused,
  yieldToHedge: unused,
};

/** A client without a server. Its calls begin and end when a test says so. */
export class FakeClient implements RpcClient {
  draining = false;
  inFlight = 0;
  isClosed = false;
  transport: LinkTransport = "uds";
  doubts = 0;
  isDoubted = false;
  readonly load = { inFlight: 0, latencyMicros: 0 };
  reports = 0;
  readonly closed: Promise<undefined>;
  #observer: CallObserver | undefined;
  #resolveClosed!: (value: undefined) => void;
  readonly #questions = Promise.withResolvers<never>();

  constructor(readonly instance: FakeInstance) {
    this.closed = new Promise((resolve) => this.#resolveClosed = resolve);
    this.#questions.promise.catch(() => {});
    instance.connections.add(this);
  }

  hello = (): Promise<Hello> => this.#answer(HELLO);
  ping = this.hello;
  schema = (): Promise<Schema> => this.#answer(SCHEMA);
  servedSchema = this.schema;
  stats = unused;
  timing = unused;
  spans = unused;
  manage = unused;
  call = unused;
  callSync = unused;
  stream = unused;
  isStream = unused;
  running = unused;

  observe(observer: CallObserver): void {
    this.#observer = observer;
  }

  beginCall(): void {
    this.inFlight++;
    this.#observer!.onBegin();
  }

  /** Answers a call, if one is in flight. */
  endCall(): void {
    if (this.inFlight === 0) return;
    this.inFlight--;
    this.reports++;
    this.#observer!.onEnd(CALL, undefined);
  }

  doubt(): void {
    this.doubts++;
    this.isDoubted = true;
  }

  believe(): void {
    this.isDoubted = false;
  }

  lose(): void {
    this.draining = true;
    this.inFlight = 0;
    this.instance.connections.delete(this);
    this.#resolveClosed(undefined);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  close(): Promise<void> {
    this.isClosed = true;
    this.#questions.reject(new CellError("CANCELLED", "the client was closed"));
    this.lose();
    return Promise.resolve();
  }

  #answer<T>(value: T): Promise<T> {
    return this.instance.isHung ? this.#questions.promise : Promise.resolve(value);
  }
}

function unused(): never {
  throw new Error("a pool does not use this");
}
