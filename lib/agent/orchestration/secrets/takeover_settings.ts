/** Lets the nodes that have a service as their own compare its code, variables and secrets before its adoption. */
import { CellError, NOT_REACHABLE, type PinnedNode } from "../../../base/mod.ts";
import { type ArtifactManager, Envelope, type SealKey, type Variables } from "../../../fleet/artifacts/mod.ts";
import { type Fleet, obeys } from "../../../fleet/mod.ts";
import type { Cluster } from "../../../cluster/mod.ts";
import { type ComparedManifest, comparedManifest, type LocalServices } from "../../services/mod.ts";
import type { ReleaseMarks } from "../../../state/mod.ts";
import { hasKeptActive } from "../orders/takeover.ts";

/** The settings of a service's newest release on one node. Agents send them as JSON in a sealed envelope. */
export interface HandedSettings {
  readonly package: string;
  /** The packages of all species that run, the newest last. */
  readonly packages: readonly string[];
  /** Set if the cluster may adopt the deployment as it is: it is the node's own, and nothing is changing it. */
  readonly instances: Omit<PinnedNode, "node"> | undefined;
  readonly env: Variables;
  readonly secrets: Variables;
  /** Only a node of 0.4.0 reads this and `marks`, when it deploys the service with a placement. */
  readonly manifest: ComparedManifest | undefined;
  readonly marks: Pick<ReleaseMarks, "origin" | "predatesSandbox">;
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
    const bytes = await this.cluster.networkFor("asking another node").remoteNodes.agentOf(node.id).takeoverSettings(
      service,
    );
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
}
