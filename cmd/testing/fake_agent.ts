import { CellError } from "../../lib/base/mod.ts";
import {
  AGENT_SCHEMA,
  type AgentMethods,
  type CatalogInstance,
  type ClusterStatus,
  type DeployRequest,
  type InstanceStatus,
  type IssuedToken,
  type Member,
  type NetworkCondition,
  type NodeStatus,
  type Progress,
  type ServiceStatus,
} from "../../lib/service/agent_api/mod.ts";
import type { Handler } from "../../lib/rpc/mod.ts";

/** What a command has asked of an agent. */
export interface Asked {
  readonly node: string;
  readonly method: string;
  readonly args: readonly unknown[];
}

/** What an agent of a test answers where that is not what it would by itself. */
export type Answers = { [Method in keyof AgentMethods]?: (...args: never[]) => unknown };

/** What every node sees alike. */
export interface FakeWorld {
  members(): Member[];
  catalog(): CatalogInstance[];
}

/** The queries that an agent of a test answers with an empty list, and with null. */
const EMPTY_LISTS: readonly (keyof AgentMethods)[] = [
  "appMembers",
  "packagedApps",
  "origins",
  "releases",
  "sites",
  "publicPorts",
  "look",
  "secretsLostWith",
  "ownedData",
  "secrets",
  "sandboxWarnings",
  "serviceImports",
];
const NULLS: readonly (keyof AgentMethods)[] = [
  "kept",
  "waitingApp",
  "unfitFor",
  "clusterBackup",
  "latestPackage",
  "gap",
  "portNews",
  "offerNews",
  "publicNode",
];

export const SPECIES = "a7474d0577529b8c";

/** An agent that remembers what it was asked, and believes that everything it is told happens at once. */
export class FakeAgent {
  /** By name: how many instances are wanted. */
  readonly services = new Map<string, number>();
  /** Hashes and sizes of packages that were sent to it. */
  readonly packages = new Map<string, number>();
  /** The services whose first release was replaced. */
  readonly #swapped = new Set<string>();
  answers: Answers = {};
  /** Of what it has no method of that name for. */
  readonly #byItself: Answers = {
    ...Object.fromEntries(EMPTY_LISTS.map((method) => [method, () => []])),
    ...Object.fromEntries(NULLS.map((method) => [method, () => null])),
    services: () => this.#servedAnywhere(),
    whereabouts: () => ({ absence: null, deployedOn: [], filesOn: [] }),
    fleet: () => ({
      services: [],
      nodes: [],
      refused: { malformed: 0, oversized: 0, forged: 0, future: 0, stranger: 0, surplus: 0 },
    }),
    findings: () =>
      this.network.warning === null ? [] : [{ code: "clock-skewed", severity: "warning", text: this.network.warning }],
    handOverEvents: async function* () {
      const none = { waiting: 0, delayed: 0, dead: 0 };
      yield await Promise.resolve({ to: null, moved: none, left: none, problem: null });
    },
    attributeRelease: () => {},
    releaseCommit: () => null,
    previewDeploy: ({ service }: DeployRequest) => ({ service, isNew: !this.services.has(service), changes: [] }),
    previewKeep: ({ service }: DeployRequest) => ({ service, isNew: false, changes: [] }),
    deployScaled: (request: DeployRequest) =>
      (this.answers.deploy as FakeAgent["deploy"] | undefined ?? this.deploy.bind(this))(request),
  };
  network: NetworkCondition = { state: "on", problem: null, warning: null };

  constructor(readonly member: Member, private readonly world: FakeWorld) {}

  /** A handler for every method of the agent; each call is told to `onAsked`. */
  handlers(onAsked: (asked: Asked) => void): Record<string, Handler> {
    const own = this as unknown as { [method: string]: ((...args: unknown[]) => unknown) | undefined };
    return Object.fromEntries(
      Object.keys(AGENT_SCHEMA.methods).map((method) => {
        const fn = (...args: unknown[]): unknown => {
          onAsked({ node: this.member.name, method, args });
          const name = method as keyof AgentMethods;
          const answer = (this.answers[name] ?? this.#byItself[name]) as ((...args: unknown[]) => unknown) | undefined;
          if (answer !== undefined) return answer(...args);
          if (own[method] !== undefined) return own[method](...args);
          throw new CellError("UNIMPLEMENTED", `the agent of this test knows nothing of ${method}`);
        };
        return [method, { fn: fn as Handler["fn"], self: this }];
      }),
    );
  }

  status(): NodeStatus {
    return {
      node: this.member.name,
      pid: 4711,
      version: this.member.version,
      home: `/home/${this.member.name}/.cell`,
      startedAt: new Date(0),
      uptimeMs: 61_000,
      heartbeatMs: 5000,
      network: this.network,
      services: [...this.services].map(([name, replicas]) =>
        serviceStatus(name, replicas, this.#swapped.has(name) ? 2 : 1)
      ),
    };
  }

  instances(): InstanceStatus[] {
    return [...this.services].flatMap(([service, replicas]) =>
      Array.from({ length: replicas }, (_, index) => instanceStatus(service, index + 1))
    );
  }

  discover(service?: string): CatalogInstance[] {
    return this.world.catalog().filter((instance) => service === undefined || instance.service === service);
  }

  members(): Member[] {
    return this.world.members().map((member) => ({ ...member, isSelf: member.id === this.member.id }));
  }

  #servedAnywhere(): string[] {
    return [...new Set(this.world.catalog().map(({ service }) => service))].sort();
  }

  cluster(): ClusterStatus {
    return {
      cluster: "c0ffee00".padEnd(32, "0"),
      nodeId: this.member.id,
      node: this.member.name,
      region: this.member.region,
      zone: this.member.zone,
      network: this.network.state === "on",
      state: this.network.state,
      problem: this.network.problem,
      authority: true,
      addresses: ["192.0.2.1"],
      nodePort: 9043,
      gossipPort: 9044,
      certificateExpiresAt: new Date(Date.now() + 90 * 86_400_000),
    };
  }

  deploy({ service, replicas = 1 }: DeployRequest): unknown {
    const isNew = !this.services.has(service);
    this.services.set(service, replicas);
    if (isNew) this.#swapped.delete(service);
    else this.#swapped.add(service);
    return { service, release: isNew ? 1 : 2, action: isNew ? "created" : "swapping", species: SPECIES };
  }

  guards(): object {
    return {};
  }

  scale(service: string, replicas: number): void {
    this.services.set(service, replicas);
  }

  stop(service: string): void {
    this.services.set(service, 0);
  }

  restart(): void {}

  remove(service: string): void {
    this.services.delete(service);
  }

  async *follow(service: string): AsyncGenerator<Progress, void, void> {
    const up = this.services.get(service) ?? 0;
    yield { phase: "starting", up: 0, wanted: up, message: "" };
    yield await Promise.resolve({ phase: "settled", up, wanted: up, message: "" });
  }

  async storePackage(sha256: string, archive: AsyncIterable<Uint8Array>): Promise<void> {
    let bytes = 0;
    for await (const chunk of archive) bytes += chunk.length;
    this.packages.set(sha256, bytes);
  }

  createToken({ uses = 1 }: { uses?: number }): IssuedToken {
    const expiresAt = new Date(Date.now() + 3_600_000);
    return { token: "cell-TOKEN", id: "0123456789ab", expiresAt, uses, addresses: ["192.0.2.1:9043"] };
  }

  tokens(): unknown {
    return [{ id: "0123456789ab", expiresAt: new Date(Date.now() + 3_600_000), usesLeft: 2 }];
  }

  revokeToken(): void {}

  leave(): void {}
}

function serviceStatus(name: string, replicas: number, number: number): ServiceStatus {
  return {
    name,
    state: replicas === 0 ? "idle" : "up",
    reason: null,
    replicas,
    minReplicas: replicas,
    maxReplicas: null,
    idleMs: 300_000,
    up: replicas,
    releases: [{ number, species: SPECIES, package: "0".repeat(64), role: "active", createdAt: new Date(0) }],
  };
}

function instanceStatus(service: string, number: number): InstanceStatus {
  return {
    service,
    instance: `${service}@${number}`,
    number,
    release: 1,
    species: SPECIES,
    pid: 1,
    state: "up",
    reason: null,
    restarts: 0,
    uptimeMs: 5000,
    load: {
      inFlight: 0,
      calls: 10,
      errors: 0,
      callsPerSecond: 1,
      p50Micros: 120,
      p99Micros: 340,
      memoryBytes: 20_000_000,
      cpuShare: 0.01,
      eventLoopLagMs: 0,
    },
  };
}
