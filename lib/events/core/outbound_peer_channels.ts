import { backoffMs, MINUTE, pathTimeoutMs, SECOND } from "../../base/mod.ts";
import { SILENCE_MS_MAX } from "./event_limits.ts";
import type { EventHost } from "./driver_interfaces.ts";
import type { KnownHandler } from "./handler_registry.ts";
import {
  type HandlerReport,
  type InstanceReport,
  LOCAL,
  type NodeReport,
  type NodeResources,
} from "./peer_channel_messages.ts";

/**
 * How long events wait for a newly connected node to report its instances, so that they go to the right instance on the
 * first try.
 */
const FIRST_REPORT_WAIT_MS = 2 * SECOND;
/** The delay before a lost channel is reopened. It doubles up to `REDIAL_MS_MAX`. */
const REDIAL_MS_FIRST = SECOND / 4;
const REDIAL_MS_MAX = 4 * SECOND;
/** A channel that nothing has needed for this long is closed. */
const UNUSED_MS_MAX = 1 * MINUTE;

/** One instance as a consumer of the events of one handler. */
export interface Consumer extends HandlerReport {
  /** NODE/INSTANCE: the same on all nodes, and after a restart of the instance. */
  readonly id: string;
  /** The node's id, or `LOCAL`. */
  readonly node: string;
  readonly resources: NodeResources;
  readonly instance: InstanceReport;
}

interface Channel {
  /** The peer's latest report; undefined until the first arrives. */
  report: NodeReport | undefined;
  isDialed: boolean;
  /** The time of the channel's latest dial, report or loss. */
  sinceMs: number;
  neededMs: number;
  /** The number of times that the channel was lost since its last report. */
  losses: number;
}

/**
 * Manages the event channels that this node has opened to other nodes, and keeps each node's latest report of its
 * instances. Closes unused channels.
 */
export class OutboundPeerChannels {
  /** A counter that increases with every report and every lost channel. */
  revision = 0;
  readonly #channels = new Map<string, Channel>();

  constructor(
    private readonly host: Pick<EventHost, "selfId" | "steadyMs" | "rttOf" | "dial" | "hangUp">,
    private readonly onEnded: (node: string) => void,
  ) {}

  get isEmpty(): boolean {
    return this.#channels.size === 0;
  }

  /**
   * Opens or keeps channels to these nodes. Returns false while the caller should wait for a new channel's first
   * report.
   */
  need(nodes: readonly string[]): boolean {
    const nowMs = this.host.steadyMs();
    let isSettled = true;
    for (const node of nodes) {
      const channel = this.#channels.getOrInsertComputed(
        node,
        () => ({ report: undefined, isDialed: false, sinceMs: -Infinity, neededMs: 0, losses: 0 }),
      );
      channel.neededMs = nowMs;
      if (!channel.isDialed && nowMs - channel.sinceMs >= backoffMs(channel.losses, REDIAL_MS_FIRST, REDIAL_MS_MAX)) {
        channel.isDialed = true;
        channel.sinceMs = nowMs;
        this.host.dial(node);
      }
      if (channel.report === undefined && channel.losses === 0 && nowMs - channel.sinceMs < FIRST_REPORT_WAIT_MS) {
        isSettled = false;
      }
    }
    return isSettled;
  }

  /** Marks the channel to a node as in use, because jobs are in flight on it. */
  keep(node: string): void {
    const channel = this.#channels.get(node);
    if (channel !== undefined) channel.neededMs = this.host.steadyMs();
  }

  isOpen(node: string): boolean {
    return this.#channels.get(node)?.report !== undefined;
  }

  /** The instances of a handler that this node can reach, sorted by id. */
  consumersOf({ id: handler, nodes }: KnownHandler): Consumer[] {
    return nodes.flatMap((node) => {
      const report = this.#channels.get(node)?.report;
      return report?.instances.flatMap((instance) => {
        const found = instance.handlers.find((one) => one.handler === handler);
        const id = `${node === LOCAL ? this.host.selfId() : node}/${instance.name}`;
        return found === undefined ? [] : [{ ...found, id, node, resources: report.room, instance }];
      }) ?? [];
    }).sort((a, b) => (a.id < b.id ? -1 : 1));
  }

  onReport(node: string, report: NodeReport): void {
    const channel = this.#channels.get(node);
    if (channel === undefined) return;
    Object.assign(channel, { report, sinceMs: this.host.steadyMs(), losses: 0 });
    this.revision++;
  }

  onLost(node: string): void {
    const channel = this.#channels.get(node);
    if (channel === undefined) return;
    Object.assign(channel, {
      report: undefined,
      isDialed: false,
      sinceMs: this.host.steadyMs(),
      losses: channel.losses + 1,
    });
    this.revision++;
    this.onEnded(node);
  }

  /**
   * Resets the back-off for a node that has proved to be alive. The next `need` reopens its channel and waits for its
   * report.
   */
  onHeardOf(node: string): void {
    if (this.#channels.get(node)?.isDialed === false) this.#channels.delete(node);
  }

  /** Ends the channels that are silent or unused. */
  tick(): void {
    const nowMs = this.host.steadyMs();
    for (const [node, channel] of this.#channels) {
      const isUnused = nowMs - channel.neededMs > UNUSED_MS_MAX;
      const isSilent = node !== LOCAL && nowMs - channel.sinceMs > this.#silenceMsMax(node, channel);
      if (channel.isDialed && (isUnused || isSilent)) {
        this.host.hangUp(node);
        this.onLost(node);
      }
      if (isUnused) this.#channels.delete(node);
    }
  }

  /** The first report follows a handshake and a call. A later one may wait for a lost packet. */
  #silenceMsMax(node: string, { report }: Channel): number {
    return pathTimeoutMs(SILENCE_MS_MAX, report === undefined ? "conversation" : "call", this.host.rttOf?.(node));
  }
}
