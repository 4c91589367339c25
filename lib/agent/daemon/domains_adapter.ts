import { CellError, Notifier, repeatAligned, SECOND } from "../../base/mod.ts";
import { type Fleet, obeys } from "../../fleet/mod.ts";
import type { Cluster } from "../../cluster/mod.ts";
import type { PeerGateway, PublicNode, SpareCopies } from "../../gateway/certificates/mod.ts";
import { keysDirectory, type NodeSettings } from "../../host/home/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import type {
  CertificatePem,
  CertificateSet,
  DomainsApi,
  PublicGateway,
  PublicNodeStatus,
} from "../../service/agent_api/mod.ts";
import { hasPublicGateway, type LocalServices } from "../services/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import type { DelegationAdapter } from "./delegation_adapter.ts";
import { ReplacementAdapter } from "./replacement_adapter.ts";

const GATEWAY = "gateway";
/** How long after its start an agent waits for an expected public gateway before it reports that there is none. */
const FIRST_REPORT_MS_MAX = 8 * SECOND;
/** How often a public node looks for orders, renewals and exchanges that are due. */
const WORK_MS = 1 * SECOND;

/** The parts of the agent that certificates need. */
export interface DomainsAdapterOptions {
  readonly local: LocalServices;
  readonly cluster: Cluster;
  readonly fleet: Fleet;
  readonly delegation: Pick<DelegationAdapter, "name">;
  readonly settings: NodeSettings;
  log(line: string): void;
}

/** Connects `lib/gateway/certificates` with this agent's sites and network. The first public gateway loads it. */
export class DomainsAdapter implements DomainsApi {
  /** Notifies when a certificate or a challenge may have changed. */
  readonly changed: Notifier = new Notifier();
  readonly #startedAtMs = performance.now();
  /** Notified each time a gateway is heard after it has tried to open its listeners. */
  readonly #reported = new Notifier();
  readonly replacement: ReplacementAdapter;
  #node: PublicNode | undefined;
  #spares: SpareCopies | undefined;

  constructor(private readonly options: DomainsAdapterOptions) {
    this.replacement = new ReplacementAdapter({
      ...options,
      publicRecords: () => this.#node?.records,
      isPublic: () => this.#node?.isPublic === true || hasPublicGateway(options.local, options.settings),
    });
    options.cluster.answer({
      certificateVersions: (caller) => {
        const { exchange } = this.#public();
        caller.assertManager();
        return exchange.versions();
      },
      exchangeCertificates: (_caller, records, wanted) => this.#public().exchange.answer(records, wanted),
    });
  }

  /** The findings about certificates. */
  certificateFindings(): KnownFinding[] {
    return this.#node?.isPublic ? [...this.#node.findings(), ...this.#spares!.findings()] : [];
  }

  /** Returns a gateway's certificates; null if it has loaded them. The gateway counts as present until `gone` aborts. */
  async certificatesFor(gateway: PublicGateway, loaded: string, gone: AbortSignal): Promise<CertificateSet | null> {
    const node = this.#node ?? await this.#load(gateway);
    await this.options.fleet.loaded();
    const changed = node.certificatesFor(gateway, loaded);
    node.attach(gone);
    if (loaded !== "") this.#reported.notify();
    // A new gateway gets the certificates of other nodes without waiting for the timer.
    if (changed !== null) void outsideCalls(() => this.#work(node));
    return changed;
  }

  async publicNode(): Promise<PublicNodeStatus | null> {
    const { local, cluster, fleet, settings } = this.options;
    if (hasPublicGateway(local, settings)) {
      const leftMs = Math.max(0, this.#startedAtMs + FIRST_REPORT_MS_MAX - performance.now());
      await this.#reported.after(0, fleet.ended, leftMs);
    }
    return this.#node?.isPublic ? { node: cluster.name, ...this.#node.status() } : null;
  }

  setCertificate(host: string, pem: CertificatePem | null): Promise<void> {
    return outsideCalls(() => this.#public().setOwn(host, pem).then(() => this.#spares!.work()));
  }

  renewCertificate(host: string, recentMs?: number): Promise<void> {
    return outsideCalls(() => this.#public().renew(host, recentMs));
  }

  #public(): PublicNode {
    if (this.#node?.isPublic) return this.#node;
    throw new CellError("NOT_FOUND", `no public gateway runs on ${this.options.cluster.name}`);
  }

  async #load(gateway: PublicGateway): Promise<PublicNode> {
    const { local, cluster, fleet, delegation, log } = this.options;
    const { lookUpTexts, PublicNode, sealedFiles, SpareCopies } = await import("../../gateway/certificates/mod.ts");
    const { AcmeClient } = await import("../../gateway/acme/mod.ts");
    if (this.#node !== undefined) return this.#node;
    const node = this.#node = new PublicNode(gateway, {
      files: sealedFiles(keysDirectory(), log),
      authorityFor: (settings) => new AcmeClient(settings, fleet.ended),
      sites: () => local.sites.owners().sites(),
      gateways: () => this.#otherGateways(),
      knowsCluster: () => fleet.view?.isListening !== true && !this.#spares!.areAwaited,
      nodeId: () => fleet.view?.self.id ?? "",
      delegatedName: () => delegation.name,
      lookUpTexts,
      removedNodes: () => cluster.network?.revoked() ?? [],
      wallMs: Date.now,
      steadyMs: () => performance.now(),
      onChange: () => this.changed.notify(),
      log,
    });
    this.#spares = new SpareCopies(node.records, this.replacement);
    outsideCalls(() => repeatAligned(WORK_MS, fleet.ended, () => void this.#work(node)));
    return node;
  }

  async #work(node: PublicNode): Promise<void> {
    const { fleet, local } = this.options;
    // Without the fleet's records, the hosts of other nodes would seem to be gone.
    await fleet.loaded();
    if (!local.isEnding) await Promise.all([node.work(), node.isPublic && this.#spares!.work()]);
  }

  #otherGateways(): PeerGateway[] {
    const remoteNodes = this.options.cluster.network?.remoteNodes;
    const self = this.options.fleet.view?.self;
    if (remoteNodes === undefined || self === undefined) return [];
    const nodes = new Map(remoteNodes.instances(GATEWAY).map(({ nodeId, node }) => [nodeId, node]));
    return [...nodes].map(([id, name]) => ({
      id,
      name,
      isManager: obeys(self, { id, name }),
      agent: () => remoteNodes.agentOf(id),
    }));
  }
}
