import { CellError, DAY, SECOND } from "../../../base/mod.ts";
import type { CertificateSet, Domain, PublicGateway } from "../../../service/agent_api/mod.ts";
import { AcmeError, type CertificateAuthority, type Orders, type RenewalInfo } from "../../acme/mod.ts";
import { challengeName, challengeValue } from "../dns_challenge.ts";
import { PublicNode } from "../public_node.ts";
import type { PeerGateway } from "../record_exchange.ts";
import type { RecordText } from "../records.ts";
import { issue } from "./test_issuer.ts";

export const HOST = "shop.example.com";
/** The requests of an order, after which a test can crash the node that has made them. */
export const STEPS = ["sign in", "create", "authorize", "validate", "finalize"] as const;

/** Public nodes and an authority under a virtual clock. */
export class SimulatedWorld {
  nowMs = Date.UTC(2027, 0, 1);
  hosts = [HOST];
  /** The hosts of a stage's service. */
  previewHosts: string[] = [];
  /** The delegated name. */
  zone: string | undefined;
  /** The names that a CNAME leads into the zone. */
  aliases: string[] = [];
  /** Whether the nodes' own resolvers find no TXT record, whatever the authority finds. */
  isDnsSplit = false;
  isPort80Closed = false;
  removedNodes: string[] = [];
  lifeMs = 90 * DAY;
  isPartitioned = false;
  isAuthorityAway = false;
  /** The authority's answer to a step, in place of success. */
  refusals: Partial<Record<typeof STEPS[number], AcmeError>> = {};
  info: RenewalInfo | undefined;
  /** Called when the authority has carried out a step, before the node hears of it. */
  onStep: (step: typeof STEPS[number], node: SimulatedNode) => void = () => {};
  readonly orders: { host: string; atMs: number; accountKey: string; replaces: string | undefined; chain?: string }[] =
    [];
  readonly nodes: SimulatedNode[];

  constructor(...ids: string[]) {
    this.nodes = ids.map((id) => new SimulatedNode(id, this));
  }

  /** The TXT values of a name. Resolvers ask the last node that is on. */
  textsOf(name: string): string[] {
    const leadsHere = this.zone !== undefined && (name.endsWith(`.${this.zone}`) || this.aliases.includes(name));
    return leadsHere ? this.nodes.findLast(({ agent }) => agent)?.served.dnsChallenges ?? [] : [];
  }

  /** The gateways of the nodes that are on poll every `stepMs`. */
  async run(durationMs: number, stepMs: number = SECOND): Promise<void> {
    for (const endMs = this.nowMs + durationMs; this.nowMs < endMs;) {
      this.nowMs += stepMs;
      await Promise.all(this.nodes.map((node) => node.tick()));
    }
  }
}

/** An agent with its disk. */
export class SimulatedNode {
  readonly disk = new Map<string, RecordText>();
  readonly log: string[] = [];
  readonly gatewayStream = new AbortController();
  #gateway: PublicGateway = {
    httpPort: 80,
    httpsPort: 443,
    acmeUrl: "https://ca.test/",
    acmeEmail: null,
    acmeCa: null,
  };
  skewMs = 0;
  isDiskFull = false;
  reachesAuthority = true;
  /** Undefined for all nodes. */
  managers: string[] | undefined;
  agent: PublicNode | undefined;
  #crashed = Promise.withResolvers<void>();

  constructor(readonly id: string, private readonly world: SimulatedWorld) {
    this.boot();
  }

  get gateway(): PublicGateway {
    return this.#gateway;
  }

  set gateway(gateway: PublicGateway) {
    this.#gateway = gateway;
    this.agent?.certificatesFor(gateway, "");
  }

  get served(): CertificateSet {
    return this.agent!.certificatesFor(this.gateway, "")!;
  }

  domain(host: string = HOST): Domain {
    return this.agent!.status().domains.find((one) => one.host === host)!;
  }

  boot(): void {
    const { world, disk } = this;
    this.#crashed = Promise.withResolvers();
    this.agent = new PublicNode(this.gateway, {
      files: {
        readAll: () => [...disk.values()],
        write: (record) =>
          this.isDiskFull
            ? Promise.reject(new Error("the disk is full"))
            : Promise.resolve(void disk.set(record.key, record)),
        remove: (key) => void disk.delete(key),
      },
      authorityFor: () => this.#authority(),
      sites: () => [
        { service: "web", hosts: world.hosts, path: "/", methods: null },
        { service: "web--pr", hosts: world.previewHosts, path: "/", methods: null },
      ],
      delegatedName: () => world.zone,
      lookUpTexts: (name) => Promise.resolve(world.isDnsSplit ? [] : world.textsOf(name)),
      gateways: () => world.nodes.filter((other) => other !== this).map((other) => this.#peer(other)),
      knowsCluster: () => true,
      nodeId: () => this.id,
      removedNodes: () => world.removedNodes,
      wallMs: () => world.nowMs + this.skewMs,
      steadyMs: () => world.nowMs,
      log: (line) => this.log.push(line),
    });
    this.agent.attach(this.gatewayStream.signal);
  }

  crash(): void {
    this.agent = undefined;
    this.#crashed.resolve();
  }

  async tick(): Promise<void> {
    await Promise.race([this.agent?.work(), this.#crashed.promise]);
  }

  #peer(other: SimulatedNode): PeerGateway {
    const agent = (): ReturnType<PeerGateway["agent"]> => {
      const exchange = other.agent?.exchange;
      if (exchange === undefined || this.world.isPartitioned) throw new CellError("UNAVAILABLE", "no answer");
      if (other.managers?.includes(this.id) === false) throw new CellError("PERMISSION_DENIED", "no manager");
      return {
        certificateVersions: () => Promise.resolve(exchange.versions()),
        exchangeCertificates: (records, wanted) => exchange.answer(records, wanted),
      };
    };
    return { id: other.id, name: other.id, isManager: this.managers?.includes(other.id) ?? true, agent };
  }

  #authority(): CertificateAuthority {
    const { world } = this;
    let hasAnswered = false;
    const connect = async (): Promise<void> => {
      if (world.isAuthorityAway || !this.reachesAuthority) await Promise.reject(new Error("connection refused"));
      hasAnswered = true;
    };
    return {
      get nowMs() {
        return hasAnswered ? world.nowMs : undefined;
      },
      renewalInfo: () => connect().then(() => world.info),
      signIn: (accountKey) => connect().then(() => this.#step("sign in")).then(() => this.#orders(accountKey)),
    };
  }

  #orders(accountKey: string): Orders {
    const { world } = this;
    return {
      create: async (host, replaces) => {
        const url = String(world.orders.push({ host, atMs: world.nowMs, accountKey, replaces }) - 1);
        await this.#step("create");
        return url;
      },
      complete: async (host, { url, key, isByDns }, publish) => {
        const order = world.orders[Number(url)]!;
        if (order.accountKey !== accountKey) throw new AcmeError({ type: "unauthorized" }, 403);
        await this.#step("authorize");
        await publish(`${url}.thumbprint`);
        const asked = world.isPartitioned || world.nodes.some(({ managers }) => managers) ? [this] : world.nodes;
        const isProved = isByDns
          ? world.textsOf(challengeName(host)).includes(challengeValue(`${url}.thumbprint`))
          : !host.startsWith("*.") && !world.isPort80Closed &&
            asked.every((node) => !node.agent || node.served.challenges.includes(`${url}.thumbprint`));
        if (!isProved) throw new AcmeError({ type: "unauthorized" }, "invalid");
        await this.#step("validate");
        order.chain ??= (await issue(host, { key, fromMs: world.nowMs, lifeMs: world.lifeMs })).chain;
        await this.#step("finalize");
        return order.chain;
      },
    };
  }

  /** Never resolves for a node that has crashed. */
  async #step(step: typeof STEPS[number]): Promise<void> {
    if (this.world.refusals[step]) throw this.world.refusals[step];
    this.world.onStep(step, this);
    if (this.agent === undefined) await new Promise(() => {});
  }
}
