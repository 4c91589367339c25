/**
 * Transfers a service's variables and secrets when the cluster takes over its single-node deployments. If the deploying
 * node does not have the service, it fetches them from the nodes that do.
 */
import { CellError, NOT_REACHABLE, notStartedError, type PinnedNode, toCellError } from "../../../base/mod.ts";
import { type ArtifactManager, Envelope, type SealKey, type Variables } from "../../../fleet/artifacts/mod.ts";
import { type Fleet, obeys } from "../../../fleet/mod.ts";
import type { Cluster } from "../../../cluster/mod.ts";
import { type ComparedManifest, comparedManifest, type LocalServices } from "../../services/mod.ts";
import type { ReleaseMarks } from "../../../state/mod.ts";
import { hasKeptActive } from "../orders/takeover.ts";

/**
 * The settings of the newest release of a single-node deployment. Agents send them as JSON in a sealed envelope, which
 * they do not store.
 */
export interface HandedSettings {
  readonly package: string;
  /** The packages of all species that run, the newest last. */
  readonly packages: readonly string[];
  /** Set if the cluster may adopt the deployment as it is: it is the node's own, and nothing is changing it. */
  readonly instances: Omit<PinnedNode, "node"> | undefined;
  readonly env: Variables;
  readonly secrets: Variables;
  /** The manifest, for the preview, since the package stays on its node. Undefined if that node cannot read it. */
  readonly manifest: ComparedManifest | undefined;
  /** The release's metadata that determines its sandbox. */
  readonly marks: Pick<ReleaseMarks, "origin" | "predatesSandbox">;
}

/**
 * The settings and warnings that this node collects from other nodes when the cluster takes over their single-node
 * deployments of a service.
 */
export interface TakenSettings {
  /** The settings; undefined if no other node reported a deployment of the service. */
  readonly settings: HandedSettings | undefined;
  readonly warnings: readonly string[];
}

/** The part of `FleetArtifacts` that opens sealed settings. */
type SealedArtifacts = { readonly key: SealKey; readonly manager: ArtifactManager };

type Member = ReturnType<Fleet["nodes"]>[number];

/** Both sides of `PeerApi.takeoverSettings`. */
export class TakeoverSettings {
  constructor(
    private readonly local: LocalServices,
    private readonly cluster: Cluster,
    private readonly parts: { readonly fleet: Fleet; readonly artifacts: SealedArtifacts },
  ) {
    cluster.answer({ takeoverSettings: (caller, service) => this.#serve(service, caller.node) });
  }

  /**
   * Fetches a service's settings from the other nodes, unless it is deployed here. Throws FAILED_PRECONDITION if their
   * settings differ or a node does not send them. With `hasVariables` the variables may differ, and a missing answer is
   * only a warning.
   */
  async fetch(service: string, hasVariables: boolean): Promise<TakenSettings> {
    const own = this.local.store.service(service);
    const nodes = own !== undefined && !hasKeptActive(own) ? [] : await this.#nodesWith(service);
    const failures: string[] = [];
    const found = (await Promise.all(nodes.map(async (node) => {
      const settings = await this.ask(node, service).catch((error: unknown) => {
        failures.push(`${node.name}: ${toCellError(error).message}`);
      });
      return settings ? [{ name: node.name, settings }] : [];
    }))).flat();
    const lost = failures.sort().map((line) => `\n  ${line}`).join("");
    if (lost !== "" && !hasVariables) {
      throw refused(service, `its variables and secrets cannot be fetched from every node that has it:${lost}\n`, true);
    }
    const differ = (part: "env" | "secrets") =>
      found.some(({ settings }) => !Bun.deepEquals(settings[part], found[0]!.settings[part]));
    const names = found.map(({ name }) => name).sort().join(", ");
    if (differ("secrets")) throw refused(service, `it has different secrets on ${names}. `, false);
    if (!hasVariables && differ("env")) throw refused(service, `it has different variables on ${names}. `, true);
    const warnings = lost === "" ? [] : [
      `${service}: any secrets, [cell.access] and [cell.capsid] that it has on these nodes are not taken over:${lost}`,
    ];
    const settings = found[0]?.settings;
    if (settings === undefined || !differ("env")) return { settings, warnings };
    const isShared = ([name, value]: [string, string]): boolean =>
      found.every((one) => one.settings.env[name] === value);
    return {
      settings: { ...settings, env: Object.fromEntries(Object.entries(settings.env).filter(isShared)) },
      warnings: [...warnings, `${service}: the variables that differ between ${names} are not taken over`],
    };
  }

  /**
   * Returns the other nodes with a single-node deployment of the service. A node whose records have not arrived
   * yet is asked.
   */
  async #nodesWith(service: string): Promise<Member[]> {
    const { view } = this.parts.fleet;
    const others = this.parts.fleet.nodes().filter(({ id }) => id !== view?.self.id);
    const answers = await Promise.all(others.map(async ({ id, isLive, spec }) => {
      const status = view?.statusOf(service, id);
      if (status?.isByHand || (isLive && status?.isTakenOver)) return true;
      if (!isLive || status?.isHeld || spec !== undefined) return false;
      const isStopped = (error: unknown) => toCellError(error).code === "FAILED_PRECONDITION";
      return await this.#agentOf(id).has(service).catch(isStopped);
    }));
    return others.filter((_, index) => answers[index]);
  }

  /** Whether this node and `node` are managers of each other, which `ask` needs. */
  mayExchangeWith(node: Member): boolean {
    const self = this.parts.fleet.view?.self;
    return self !== undefined && obeys(self, node) && obeys(node, self);
  }

  /**
   * Fetches a service's settings from one node, which must be among this node's managers. Environment variables can
   * control the code that runs with them, so supplying them needs the right to deploy here.
   */
  async ask(node: Member, service: string): Promise<HandedSettings | undefined> {
    if (!node.isLive) throw new CellError("UNAVAILABLE", `it is off, or only ${NOT_REACHABLE}`);
    const self = this.parts.fleet.view?.self;
    if (self === undefined || !obeys(self, node)) {
      throw new CellError("PERMISSION_DENIED", "it is not among the managers of this node");
    }
    const bytes = await this.#agentOf(node.id).takeoverSettings(service);
    if (bytes.length === 0) return undefined;
    const text = Envelope.decode(bytes).open(this.parts.artifacts.key);
    if (text === undefined) throw new CellError("UNAVAILABLE", "it does not know the current key of this node yet");
    return JSON.parse(text) as HandedSettings;
  }

  /** Returns the settings of a service that this node has as its own, or that is pinned to it. */
  settingsOf(service: string): HandedSettings | undefined {
    const stored = this.local.store.service(service);
    if (stored === undefined) return undefined;
    const isOwn = !hasKeptActive(stored);
    const releases = isOwn || this.parts.fleet.desiredState(service)?.size.pinned.length
      ? stored.releases.filter(({ role }) => role === "active")
      : stored.earlier.beforeTakeover?.releases ?? [];
    const release = releases.at(-1);
    if (release === undefined) return undefined;
    const { sealed, origin, predatesSandbox, beforeRelease } = release.marks;
    const opened = sealed === undefined ? undefined : this.parts.artifacts.manager.settings.openApart(service, sealed);
    const isReady = isOwn && releases.length === stored.releases.length && !beforeRelease;
    return {
      package: release.package,
      packages: releases.map((one) => one.package),
      instances: isReady ? { replicas: stored.replicas, isStopped: stored.stopped } : undefined,
      env: { ...release.env, ...opened?.env },
      secrets: opened?.secrets ?? {},
      manifest: comparedManifest(release.package),
      marks: { origin, predatesSandbox },
    };
  }

  async #serve(service: string, caller: string): Promise<Uint8Array> {
    const handed = this.settingsOf(service);
    if (handed === undefined) return new Uint8Array();
    const reader = this.parts.fleet.nodes().find(({ id }) => id === caller);
    if (reader?.spec === undefined) {
      throw new CellError("UNAVAILABLE", "it does not know the key of this node yet", { retryable: true });
    }
    return (await Envelope.seal(service, JSON.stringify(handed), [{ ...reader, sealKey: reader.spec.sealKey }]))
      .encode();
  }

  #agentOf(node: string) {
    return this.cluster.networkFor("asking another node").remoteNodes.agentOf(node);
  }
}

function refused(service: string, why: string, isCuredByVariables: boolean): CellError {
  const advice = "Nothing was replaced. Run this command on the node whose settings you want to keep" +
    (isCuredByVariables ? ", or give the variables with --env or --env-file (/dev/null for none)" : "");
  return notStartedError("FAILED_PRECONDITION", `taking ${service} over: ${why}${advice}`);
}
