import { statSync } from "node:fs";
import { join } from "node:path";
import { CellError, nameList, orElse, sum, toCellError } from "../../../base/mod.ts";
import { copiesFolder, home, isServiceName, nameOwners, ownersOf, readJson } from "../../../host/home/mod.ts";
import { namesIfReadable } from "../../../host/sys/mod.ts";
import { dataSettings, packageManifest, releaseSettings, roleOf } from "../../../package/mod.ts";
import { type AgentClient, connectToAgent, isAbsent, surveyData } from "../../../service/agent_client/mod.ts";
import type { StoredService } from "../../../state/mod.ts";
import { type Cut, type CutRequest, takeCut } from "./cut.ts";
import { listFolder } from "./folder_listing.ts";

/** A folder in `data/` that is read while it may change. */
export interface LiveFolder {
  /** A "partial" folder is a follower's or a torn copy that may be no state of the service, even if nothing changes. */
  readonly kind: "live" | "partial";
  readonly exclude: readonly string[];
  /** Why it has no cut. */
  readonly obstacle: string;
}

/** Where a backup reads a service's files. */
export type DataSource = LiveFolder | ({ readonly kind: "cut" } & Cut);

/** The part of `CopyState` that says whether a folder is whole. */
interface StoredRole {
  readonly role: string;
  readonly mayBeTorn?: boolean;
}

/** Finds a source for each folder in `data/`, and takes the cuts that can be had. They last until it is disposed of. */
export class DataSources implements AsyncDisposable {
  readonly #cleanup = new AsyncDisposableStack();
  readonly #sources = new Map<string, DataSource>();
  /** The size of each folder in `data/`. Every cut needs those of all other services. */
  readonly #folderBytes = new Map<string, number>();

  /** `file` is the backup that is being written. */
  constructor(private readonly file: string) {}

  /**
   * Returns the sources by service. A role has none, because it judges its files itself after a restore. It does not throw
   * if an agent fails, because a backup has to work on a bad day.
   */
  async find(deployed: readonly StoredService[]): Promise<Map<string, DataSource>> {
    const sources = this.#sources;
    for (const service of namesIfReadable(join(home(), "data")).filter(isServiceName)) {
      if (!statSync(join(home(), "data", service), { throwIfNoEntry: false })?.isDirectory()) continue;
      const sha256 = deployed.find(({ name }) => name === service)?.releases.at(-1)?.package;
      if (sha256 !== undefined && roleOf(sha256) !== undefined) continue;
      const manifest = sha256 && orElse(() => packageManifest(sha256), undefined) || {};
      const exclude = dataSettings(manifest)?.exclude ?? releaseSettings(manifest).disposable;
      sources.set(service, await this.#sourceOf(service, exclude));
    }
    return sources;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#cleanup.disposeAsync();
  }

  async #sourceOf(service: string, exclude: readonly string[]): Promise<DataSource> {
    const stored = readJson(join(copiesFolder(), service, "state.json"), (state: StoredRole) => state);
    const isFollower = stored?.role === "follower";
    // A busy owner has the mark too. No instance starts on a copy that has crashed with it.
    const isTorn = stored?.mayBeTorn && !ownersOf(service).some(({ number }) => number !== undefined);
    // Only its agent knows whether a follower has applied its last batch in full.
    let isWhole = !isFollower && !isTorn;
    try {
      await using agent = await connectToAgent();
      const status = await agent.dataStatus(service);
      isWhole ||= status.role === "follower";
      if (status.isUncopied) {
        const isRunning = nameOwners().some((owner) => owner.service === service);
        if (!isRunning) return { kind: "live", exclude, obstacle: "it did not run when the backup began" };
        await agent.holdData(service).next();
      }
      // A node that has owned the data may have writes that no other node has, so it never saves another node's files.
      await using other = isFollower ? await connectToOtherOwner(service) : undefined;
      const place = { file: this.file, reservedBytes: this.#bytesBeside(service) };
      return await this.#pulled({ service, owner: other ?? agent, isOwn: !isFollower, exclude, ...place });
    } catch (error) {
      const obstacle = isAbsent(error) ? "the agent is down" : toCellError(error).message;
      return { kind: isWhole ? "live" : "partial", exclude, obstacle };
    }
  }

  /** The size of the other services' files, apart from those whose cuts have taken their room already. */
  #bytesBeside(service: string): number {
    const data = join(home(), "data");
    const others = namesIfReadable(data).filter((name) => name !== service && this.#sources.get(name)?.kind !== "cut");
    const measure = (name: string): number =>
      sum([...listFolder(join(data, name), []).files.values()].map(({ bytes }) => bytes));
    return sum(others.map((name) => this.#folderBytes.getOrInsertComputed(name, measure)));
  }

  /** Returns a cut, unless the owner cannot copy all files. Throws like `takeCut`. */
  async #pulled(request: CutRequest & { readonly owner: AgentClient }): Promise<DataSource> {
    const { service, owner, isOwn, exclude } = request;
    const without = (obstacle: string): LiveFolder => ({ kind: isOwn ? "live" : "partial", exclude, obstacle });
    const known = await unprotectedText(owner, service);
    if (known !== undefined) return without(known);
    await using parts = new AsyncDisposableStack();
    const cut = await takeCut(request, parts).catch(toCellError);
    // An owner without followers may notice only during the pull that an open file changes in place. The cut may
    // then lack that file, and this is the better reason.
    const noticed = await unprotectedText(owner, service);
    if (noticed !== undefined) return without(noticed);
    if (cut instanceof CellError) throw cut;
    this.#cleanup.use(parts.move());
    return { kind: "cut", ...cut };
  }
}

/** Names the files that no cut has in their present state, if any. Throws UNAVAILABLE if the agent is not the owner. */
async function unprotectedText(agent: AgentClient, service: string): Promise<string | undefined> {
  const { node, owned } = await agent.dataStatus(service);
  if (owned === null) throw new CellError("UNAVAILABLE", `${node} does not own the data`);
  const paths = owned.unprotected.map(({ path }) => path);
  return paths.length === 0
    ? undefined
    : `Cell cannot follow the writes to ${nameList(paths)} (see cell data ${service})`;
}

/** Unlike `connectToOwner`, it makes no node the owner of a stopped service's data. */
async function connectToOtherOwner(service: string): Promise<AgentClient> {
  const owner = (await surveyData(service)).nodes.find(({ role }) => role === "owner");
  if (owner === undefined) throw new CellError("UNAVAILABLE", "no owner of the data answers");
  return await connectToAgent({ node: owner.nodeId });
}
