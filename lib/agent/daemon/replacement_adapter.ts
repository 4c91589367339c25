import { conditionFor, isLocalName, unmetCondition } from "../../base/mod.ts";
import type { Cluster } from "../../cluster/mod.ts";
import { type Fleet, isPublicNode, LAPTOP_LABEL, type MemberNode, obeys } from "../../fleet/mod.ts";
import type { RecordStore, SpareCopiesOptions, SparePeer } from "../../gateway/certificates/mod.ts";
import { keysDirectory } from "../../host/home/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import type { LocalServices } from "../services/mod.ts";
import { type LossNode, publicNodeFindings } from "./public_node_loss.ts";

/** The first version that keeps spare copies of certificates. */
const SPARES_SINCE = "0.5.0";

/** The parts of the agent that a `ReplacementAdapter` needs. */
export interface ReplacementAdapterOptions {
  readonly local: LocalServices;
  readonly cluster: Cluster;
  readonly fleet: Fleet;
  /** The certificate records, once a public gateway has loaded them. */
  publicRecords(): RecordStore | undefined;
  /** Whether this node's gateway is public, or is set to be. */
  isPublic(): boolean;
  log(line: string): void;
}

/** Prepares for the loss of the last public node: keeps spare copies of its certificates, and says how to replace it. */
export class ReplacementAdapter implements SpareCopiesOptions {
  readonly wallMs: () => number = Date.now;
  readonly steadyMs = (): number => performance.now();
  #spares: RecordStore | undefined;

  constructor(private readonly options: ReplacementAdapterOptions) {
    options.cluster.answer({
      spareCertificateVersions: async () => {
        // Every node is asked, and one without records need not load the code for them.
        if (!hasCertificateFiles()) return [];
        const { spareVersions } = await import("../../gateway/certificates/mod.ts");
        return spareVersions(await this.#records(), Date.now());
      },
      exchangeSpareCertificates: async (_caller, records, wanted) => {
        const { answerSpares } = await import("../../gateway/certificates/mod.ts");
        return await answerSpares(await this.#records(), records, wanted);
      },
      dropSpareCertificates: () => this.#dropUnlessPublic(),
    });
    options.cluster.beforeDeparture = () => this.#prepareDeparture();
  }

  log(line: string): void {
    this.options.log(line);
  }

  /** The findings about the cluster's public nodes. `place` is that of the cluster's backup. */
  findings(place: string | undefined): KnownFinding[] {
    const { fleet } = this.options;
    const { view } = fleet;
    // An agent that has just started has not heard of the live nodes yet.
    if (view === undefined || view.isListening) return [];
    const lossNodeOf = (node: MemberNode): LossNode => ({ ...node, isDrained: node.spec?.isDrained === true });
    return publicNodeFindings({
      self: lossNodeOf(view.self),
      nodes: fleet.nodes().map(lossNodeOf),
      authorities: this.#authorities(),
      place,
      hasOrphanedHosts: this.#hasOrphanedHosts(),
      isService: (name) => view.plan(name) !== undefined,
    });
  }

  peers(): SparePeer[] {
    const { cluster: { network }, fleet } = this.options;
    const self = fleet.view?.self;
    if (network === undefined || self === undefined) return [];
    const authorities = this.#authorities();
    return fleet.nodes().filter((node) => node.id !== self.id && !isPublicNode(node)).map((node) => ({
      id: node.id,
      name: node.name,
      isLive: node.isLive,
      isAuthority: authorities.includes(node.id),
      isLaptop: node.labels[LAPTOP_LABEL] !== undefined,
      obstacle: obstacleOf(self, node),
      agent: () => network.remoteNodes.agentOf(node.id),
    }));
  }

  hasRecoveryKey(): boolean {
    return this.#authorities().includes(null);
  }

  /** The node id of each authority; null for a recovery key. A founder that is the only one counts while it is live. */
  #authorities(): (string | null)[] {
    const { cluster: { network, condition }, fleet: { view } } = this.options;
    if (network === undefined) return view !== undefined && condition.state === "off" ? [view.self.id] : [];
    const { authorities, authorities: { signedRoots: { list } }, identity } = network;
    if (!list.isEmpty) return list.authorities().map((root) => list.nodeOf(root) ?? null);
    return authorities.own === undefined ? authorities.others().map(({ id }) => id) : [identity.nodeId];
  }

  #hasOrphanedHosts(): boolean {
    const { cluster: { network }, local } = this.options;
    if (network === undefined || network.revoked().length === 0) return false;
    if (local.supervisor.deployed.get("gateway") || network.remoteNodes.hasInstance("gateway")) return false;
    const hosts = local.sites.owners().sites().flatMap((site) => site.hosts);
    return !hosts.every(isLocalName) && hasCertificateFiles();
  }

  /**
   * A node that is out of its cluster would keep the sites' private keys, and hand them to its next cluster. If no other
   * node is public, the records may be this node's own, and stay.
   */
  #prepareDeparture(): AsyncDisposable | undefined {
    const { fleet } = this.options;
    const self = fleet.view?.self;
    const areSpares = self !== undefined &&
      fleet.nodes().some((node) => node.id !== self.id && isPublicNode(node) && obeys(self, node) && obeys(node, self));
    return areSpares ? { [Symbol.asyncDispose]: async () => void await this.#dropUnlessPublic() } : undefined;
  }

  async #dropUnlessPublic(): Promise<boolean> {
    if (!hasCertificateFiles()) return true;
    const { dropSpares } = await import("../../gateway/certificates/mod.ts");
    const records = await this.#records();
    if (this.options.isPublic()) return false;
    await dropSpares(records);
    return true;
  }

  /** Both stores use the same files, so a keeper that becomes public has the certificates at once. */
  async #records(): Promise<RecordStore> {
    const { publicRecords, log } = this.options;
    const { forgetExpired, RecordStore, sealedFiles } = await import("../../gateway/certificates/mod.ts");
    const ofPublicNode = publicRecords();
    if (ofPublicNode !== undefined) return ofPublicNode;
    const spares = this.#spares ??= new RecordStore(sealedFiles(keysDirectory(), log), log, Date.now);
    forgetExpired(spares, Date.now());
    await spares.flush();
    return spares;
  }
}

/** A node whose spec has not arrived is asked, because it may be the one that has the copies. */
function obstacleOf(self: MemberNode, node: MemberNode): string | undefined {
  if (!obeys(self, node)) return `is not among the managers of ${self.name}`;
  if (node.spec === undefined) return undefined;
  if (!obeys(node, self)) return `does not have ${self.name} among its managers`;
  return unmetCondition([conditionFor(SPARES_SINCE)], node.labels) && `needs Cell ${SPARES_SINCE}`;
}

function hasCertificateFiles(): boolean {
  return !new Bun.Glob("domain-*.sealed").scanSync(keysDirectory()).next().done;
}
