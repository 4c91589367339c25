import { join } from "node:path";
import { MINUTE, SECOND } from "../../lib/base/mod.ts";
import type { InstanceStatus, NodeDataStatus } from "../../lib/service/agent_api/mod.ts";
import type { MemberStatus } from "../../lib/store/client/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { PUBLIC_OPTIONS } from "../gateway/public/public_setup.ts";
import { type ClusterNode, HomeStage, type HomeStageOptions, until } from "../harness/mod.ts";
import { startNamespaceRelay } from "../harness/namespace_relay.ts";

/** The lines of `[cell.data]` that reserve the data for any owner. */
export const MANUAL_FAILOVER = 'failover = "manual"\nmin_copies = 1';

const HOST = "notes.internal";
/** A request fails if it takes longer. */
const ANSWER_MS_MAX = 10 * SECOND;
const RECOVERY_MS_MAX = 3 * MINUTE;

const NOTES = `import { Database } from "bun:sqlite";
const db = new Database("notes.db");
db.run("CREATE TABLE IF NOT EXISTS notes (id INTEGER)");
export function add(id: number): void { db.run("INSERT INTO notes VALUES (?)", [id]); }
export function list(): number[] { return db.query("SELECT id FROM notes").values().flat() as number[]; }`;

/** How a site is set up. */
interface SiteOptions extends Pick<HomeStageOptions, "nodes"> {
  readonly isAlone?: boolean;
  /** Whether the gateway of the VPS is public. */
  readonly isPublic?: boolean;
  /** The lines of `[cell.data]`. */
  readonly data?: string;
}

/** The service `notes` with a database, which the VPS of the home stage owns and publishes. */
export class Site implements AsyncDisposable {
  readonly vps: ClusterNode;
  /** The answered writes that a later read did not find. */
  readonly lost: Set<number> = new Set();
  readonly #answered: number[] = [];
  readonly #socket: string;
  #nextId = 0;

  private constructor(readonly stage: HomeStage, private readonly parts: AsyncDisposableStack) {
    this.vps = stage.node("vps");
    this.#socket = join(this.vps.folder, "gateway.sock");
  }

  /** Resolves when the site is settled. */
  static async start({ isAlone = false, isPublic = false, data = "", nodes }: SiteOptions): Promise<Site> {
    await using building = new AsyncDisposableStack();
    const parts = building.use(new AsyncDisposableStack());
    const site = new Site(
      parts.use(await HomeStage.start(isAlone ? { nodes: { vps: {} } } : { rttMs: 30, ...nodes && { nodes } })),
      parts,
    );
    const { stage, vps } = site;
    const route = { from: { path: site.#socket }, to: { host: "127.0.0.1", port: 8080 } };
    parts.use(await startNamespaceRelay(stage.network.namespacePath("vps"), [route]));
    if (!isAlone) await untilNodeSpecsKnown(stage.cluster.nodes);
    vps.write("notes/notes.ts", NOTES);
    vps.write("notes/cell.toml", `[cell.http]\nhosts = ["${HOST}"]\nmethods = "/api"\n[cell.data]\n${data}`);
    await vps.ok(["deploy", "./notes"]);
    await vps.ok(["deploy", "gateway", ...isPublic ? PUBLIC_OPTIONS : []]);
    await site.settle();
    await until(() => site.read().then(() => true, () => false), "the site to answer");
    building.move();
    return site;
  }

  async write(): Promise<void> {
    const id = this.#nextId++;
    await this.#post("add", [id]);
    this.#answered.push(id);
  }

  /** Throws if a write is missing that was answered before the read began. */
  async read(): Promise<void> {
    const answered = new Set(this.#answered);
    const lost = answered.difference(new Set(JSON.parse(await this.#post("list", []))));
    for (const id of lost) this.lost.add(id);
    if (lost.size > 0) throw new Error(`answered writes are lost: ${[...lost]}`);
  }

  instances(node: ClusterNode = this.vps): Promise<InstanceStatus[]> {
    return node.ask("instances");
  }

  dataStatus(node: ClusterNode = this.vps): Promise<NodeDataStatus> {
    return node.ask("dataStatus", "notes");
  }

  /** Waits until all members of the store vote and all copies are in sync. Moves the data to the VPS if it is elsewhere. */
  async settle(): Promise<void> {
    const { nodes } = this.stage.cluster;
    const voters = nodes.length < 3 ? 1 : nodes.length;
    const allVote = async (): Promise<boolean> => {
      const members = await this.vps.json<MemberStatus[]>(["consensus", "members", "--json"]).catch(() => []);
      return members.filter(({ role, is_reachable }) => role !== "learner" && is_reachable).length === voters;
    };
    await until(allVote, "all members of the store", RECOVERY_MS_MAX);
    const owner = await until(() => this.#ownerInSync(), "copies in sync", RECOVERY_MS_MAX);
    if (owner === "vps") return;
    await this.vps.ok(["move", "notes", owner, "vps"]);
    await until(async () => await this.#ownerInSync() === "vps", "the VPS to own the data", RECOVERY_MS_MAX);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.parts.disposeAsync();
  }

  async #ownerInSync(): Promise<string | undefined> {
    const all = await Promise.all(this.stage.cluster.nodes.map((node) => this.dataStatus(node)));
    return all.find(({ owned }) => owned?.copies.filter(({ state }) => state === "in sync").length === all.length - 1)
      ?.node;
  }

  async #post(method: string, args: number[]): Promise<string> {
    const response = await fetch(`http://${HOST}/api/${method}`, {
      unix: this.#socket,
      method: "POST",
      body: JSON.stringify(args),
      signal: AbortSignal.timeout(ANSWER_MS_MAX),
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`${method}: ${response.status} ${text.trim()}`);
    return text;
  }
}
