import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CellError } from "../../../base/mod.ts";
import { hashOf } from "../content_hash.ts";
import { ArtifactManager, type KeptArtifactSet, type Reader, SealKey } from "../mod.ts";
import type { ClusterPort, PackageStore } from "../cluster_interface.ts";

/** A node whose packages are in memory, and whose envelopes are in a folder. */
export class InMemoryNode implements PackageStore {
  readonly packages = new Map<string, Uint8Array>();
  readonly lines: string[] = [];
  /** The base of each archive that this node has sent; undefined for a whole package. */
  readonly basesSent: (string | undefined)[] = [];
  readonly key = new SealKey();
  readonly reader: Reader;
  readonly folder: string;
  readonly manager: ArtifactManager;
  /** "silent": the others take it for alive, and it does not answer. */
  state: "up" | "silent" | "dead" = "up";
  isFull = false;
  isObeying = true;
  /** The settings of releases that are deployed here. */
  readonly deployed: string[] = [];

  constructor(readonly name: string, cluster: InMemoryCluster) {
    this.reader = { id: `id-${name}`, name, sealKey: this.key.publicKey };
    this.folder = join(cluster.folder, name);
    const port = {
      self: () => this.reader,
      others: () => cluster.nodes.filter((node) => node !== this && node.state !== "dead").map(({ reader }) => reader),
      readersOf: () => cluster.readers,
      isObeyedBy: (_: string, id: string) => cluster.nodes.some((node) => node.reader.id === id && node.isObeying),
      keeps: (sha256: string) => cluster.kept.some((artifacts) => artifacts.package === sha256),
      failedFirstOf: () => cluster.failedFirst,
      deployedSettings: () => this.deployed,
      peer: (id: string) => cluster.nodes.find(({ reader }) => reader.id === id)!.#calledBy(this.reader.id),
      log: (line: string) => void this.lines.push(line),
    };
    this.manager = new ArtifactManager({ cluster: port, packages: this, folder: this.folder, key: this.key });
  }

  /** Makes a package; returns its hash. */
  build(code: string): string {
    const bytes = new TextEncoder().encode(code);
    this.packages.set(hashOf(bytes), bytes);
    return hashOf(bytes);
  }

  has(sha256: string): boolean {
    return this.packages.has(sha256);
  }

  isWhole(sha256: string): Promise<boolean> {
    return Promise.resolve(this.has(sha256) && hashOf(this.packages.get(sha256)!) === sha256);
  }

  async *read(sha256: string, base?: string): AsyncGenerator<Uint8Array, void, void> {
    this.basesSent.push(base);
    yield this.packages.get(sha256)!;
  }

  async store(sha256: string, archive: AsyncIterable<Uint8Array>): Promise<void> {
    const bytes = Buffer.concat(await Array.fromAsync(archive));
    if (this.isFull) throw new CellError("RESOURCE_EXHAUSTED", "the disk is full");
    if (hashOf(bytes) !== sha256) throw new CellError("INVALID_ARGUMENT", "it differs from its name");
    this.packages.set(sha256, bytes);
  }

  #calledBy(caller: string): ReturnType<ClusterPort["peer"]> {
    const manager = (): ArtifactManager => {
      if (this.state !== "up") throw new CellError("UNAVAILABLE", "it does not answer");
      return this.manager;
    };
    return {
      holdLoad: async (service, sha256, settings) =>
        await manager().hold({ service, package: sha256, settings: settings || undefined }, caller),
      keptPackage: (sha256) => manager().servePackage(sha256),
      keptChanges: (sha256, base) => manager().servePackage(sha256, base),
      sealedFile: async (id) => manager().serveFile(id, caller),
      sealedForBackup: async (id, publicKey) => manager().backupGrants.serve(id, caller, publicKey),
    };
  }
}

/** Nodes that call each other directly. */
export class InMemoryCluster implements Disposable {
  readonly folder = mkdtempSync(join(tmpdir(), "cell-cargo-"));
  readonly nodes: InMemoryNode[] = [];
  /** The names of the nodes that the conditions allow; undefined for all. */
  allowed: readonly string[] | undefined;
  kept: readonly KeptArtifactSet[] = [];
  failedFirst: string | undefined;

  get readers(): Reader[] {
    return this.nodes.filter(({ name }) => this.allowed?.includes(name) ?? true).map(({ reader }) => reader);
  }

  join(name: string): InMemoryNode {
    const node = new InMemoryNode(name, this);
    this.nodes.push(node);
    return node;
  }

  /** All nodes that are up hear of these releases, of which the last one is current, and fetch what they should. */
  async publish(...artifactSets: Omit<KeptArtifactSet, "isCurrent">[]): Promise<void> {
    this.kept = artifactSets.map((artifacts) => ({ ...artifacts, isCurrent: artifacts === artifactSets.at(-1) }));
    const up = this.nodes.filter(({ state, isObeying }) => state === "up" && isObeying);
    for (const { manager } of up) manager.retain(this.kept);
    await Promise.all(up.map(({ manager }) => manager.settled()));
  }

  [Symbol.dispose](): void {
    for (const { manager } of this.nodes) manager.close();
    rmSync(this.folder, { recursive: true, force: true });
  }
}
