import { isMinority } from "../base/mod.ts";
import {
  type Absence,
  absenceOf,
  AppJournal,
  type CodeRecord,
  type Extensions,
  type FleetCore,
  type MemberNode,
  type NodeStatus,
  type Plan,
  portOf,
  publishClaims,
  publishPortClaims,
  publishStatements,
  reachOf,
  recordedClaims,
  recordedPortClaims,
  recordedStatements,
  type ServiceChanges,
  type ServiceStatusReport,
  type Signed,
  type SiteClaim,
  type SiteStatement,
} from "./core/mod.ts";
import { readRepair } from "./read_repair.ts";
import { sha256OfText } from "./sha256_of_text.ts";
import { RecordOffers } from "./record_offers.ts";

/**
 * The fleet's records as the rest of the agent reads them, and the things that it adds itself: its claims to
 * hosts, the steps of applications, extensions, and extra instances. A new view replaces this one when the node's
 * identity or network changes.
 */
export class FleetView {
  constructor(
    private readonly core: FleetCore,
    /** The queries about services. `DesiredStateEditor` makes the changes. */
    readonly services: Pick<ServiceChanges, "current" | "require" | "earlier" | "proved" | "drain">,
    private readonly commit: (drafts: readonly Signed[]) => Promise<void>,
  ) {}

  /** This node. */
  get self(): MemberNode {
    return this.core.self;
  }

  /** Whether this node still waits for the other nodes' records, so that its own may be outdated. */
  get isListening(): boolean {
    return this.core.spreader.isListening;
  }

  get extensions(): Pick<Extensions, "read" | "write"> {
    return this.core.extensions;
  }

  get offers(): RecordOffers {
    return new RecordOffers(this.core);
  }

  /** A number that grows whenever a record other than a note is added, replaced or removed. */
  get recordChanges(): number {
    return this.core.records.table.changes;
  }

  /** A hash of the records. Of the statuses, which change while nothing happens, it covers only who has files. */
  recordsDigest(): string {
    const lines = [...this.core.records.table.all()].flatMap(({ subject, writer, clock, body }) =>
      body.kind === "note"
        ? []
        : [`${body.kind} ${subject} ${writer} ${body.kind === "holding" ? body.hasData : clock}`]
    );
    return Bun.SHA256.hash(lines.sort().join("\n"), "hex");
  }

  /** Exchanges records with the node that runs a service and with a few others now, ahead of gossip. */
  syncService(service: string): Promise<void> {
    return readRepair(this.core, service, this.plan(service)?.live[0]);
  }

  /** Returns the member with this id. */
  node(id: string): MemberNode | undefined {
    return this.core.membership.get(id);
  }

  /** See `FleetCore.names`. */
  names(): string[] {
    return this.core.names();
  }

  /** See `FleetCore.plan`. */
  plan(service: string): Plan | undefined {
    return this.core.plan(service);
  }

  /** Returns how far the nodes have carried a plan out. */
  report(plan: Plan): ServiceStatusReport {
    return this.core.report(plan);
  }

  /** Whether this node reaches fewer than half of the nodes. */
  get isInMinority(): boolean {
    return isMinority(reachOf(this.core.context));
  }

  /** Says why a service that other nodes have has no instance; undefined if no other node has it. */
  absenceOf(service: string): Absence | undefined {
    return absenceOf(service, this.core);
  }

  /** Returns the record of a service's releases, without the cost of placing it. */
  codeOf(service: string): CodeRecord | undefined {
    return this.core.records.table.get("code", service)?.body;
  }

  /** Returns the clock of each service's record of releases, also for removed services. */
  codeClocks(): Record<string, number> {
    return Object.fromEntries(
      this.names().sort().map((name) => [name, this.core.records.table.get("code", name)!.clock]),
    );
  }

  /** Returns each service that another member has as its own, with that member. */
  deployedElsewhere(): { service: string; node: MemberNode }[] {
    return [...this.core.records.table.all()].flatMap(({ subject, writer, body }) => {
      const node = body.kind === "holding" && body.isByHand && writer !== this.self.id ? this.node(writer) : undefined;
      return node === undefined ? [] : [{ service: subject, node }];
    });
  }

  /** Whether any node has reported instances or files of a service. */
  isHeldAnywhere(service: string): boolean {
    return this.core.records.table.group("holding", service)
      .some(({ body }) => body.isHeld || body.isByHand || body.hasData || body.copy !== undefined);
  }

  /** Returns what a node last published about a service. */
  statusOf(service: string, node: string): NodeStatus | undefined {
    return this.core.records.table.get("holding", service, node)?.body;
  }

  /** See `FleetCore.setExtras`. */
  setExtras(service: string, extras: ReadonlyMap<string, number>): void {
    this.core.setExtras(service, extras);
  }

  /** Returns the claims of all nodes to HTTP hosts and public ports. */
  claims(): SiteClaim[] {
    return [...recordedClaims(this.core.context, this.self.id), ...recordedPortClaims(this.core)];
  }

  /** See `recordedStatements`. */
  siteStatements(): SiteStatement[] {
    return recordedStatements(this.core);
  }

  /** Replaces this node's claims to HTTP hosts and public ports, and its statements about their sites. */
  publishClaims(claims: readonly SiteClaim[], statements: readonly SiteStatement[]): void {
    publishStatements(statements, this.core);
    const { hosts = [], ports = [] } = Object.groupBy(
      claims,
      (claim) => portOf(claim) === undefined ? "hosts" : "ports",
    );
    publishClaims(hosts, this.self.id, this.core.context, Date.now());
    publishPortClaims(ports, this.core, Date.now());
  }

  /** Returns the journal of the applications' deploys. */
  apps(): AppJournal {
    return new AppJournal(this.core, sha256OfText);
  }

  /** Exchanges the records of applications with other nodes now, ahead of gossip. */
  syncApps(): Promise<void> {
    return readRepair(this.core, "");
  }

  /** Stores and publishes the entries that `draft` returns. Throws like `RecordFile.commit`. */
  async recordApps(draft: (journal: AppJournal) => Signed[]): Promise<void> {
    const drafts = draft(this.apps());
    if (drafts.length === 0) return;
    await this.commit(drafts);
    // The next owner of the application's lock may start on another node before gossip reaches it.
    await this.syncApps();
  }
}
