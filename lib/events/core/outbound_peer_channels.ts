import { backoffMs, MINUTE, SECOND } from "../../base/mod.ts";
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

/** Events wait this long for the first report of a new channel, so that they go to the right instance at once. */
const FIRST_REPORT_WAIT_MS = 2 * SECOND;
/** A lost channel is opened again after this time, which doubles up to the second value. */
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
  /** Undefined until the first report. */
  report: NodeReport | undefined;
  isDialed: boolean;
  /** When it was dialed, or last heard of, or lost. */
  sinceMs: number;
  neededMs: number;
  /** Losses since the last report. */
  losses: number;
}

/** The channels that this node has opened, with the last report on each. A channel exists only while something needs it. */
export class OutboundPeerChannels {
  /** Grows with every report and every loss. */
  revision = 0;
  readonly #channels = new Map<string, Channel>();

  constructor(
    private readonly host: Pick<EventHost, "selfId" | "steadyMs" | "dial" | "hangUp">,
    private readonly onEnded: (node: string) => void,
  ) {}

  get isEmpty(): boolean {
    return this.#channels.size === 0;
  }

  /** Keeps channels to these nodes. Returns false while a first report is worth waiting for. */
  need(nodes: readonly string[]): boolean {
    const nowMs = this.host.steadyMs();
    let isSettled = true;
    for (const node of nodes) {
      let channel = this.#channels.get(node);
      if (channel === undefined) {
        this.#channels.set(
          node,
          channel = { report: undefined, isDialed: false, sinceMs: -Infinity, neededMs: 0, losses: 0 },
        );
      }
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

  /** Keeps the channel to a node that has work of this one. */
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

  /** A node has shown that it lives: a lost channel to it is opened at the next need, and waited for. */
  onHeardOf(node: string): void {
    if (this.#channels.get(node)?.isDialed === false) this.#channels.delete(node);
  }

  /** Ends the channels that are silent or unused. */
  tick(): void {
    const nowMs = this.host.steadyMs();
    for (const [node, channel] of this.#channels) {
      const isUnused = nowMs - channel.neededMs > UNUSED_MS_MAX;
      const isSilent = node !== LOCAL && nowMs - channel.sinceMs > SILENCE_MS_MAX;
      if (channel.isDialed && (isUnused || isSilent)) {
        this.host.hangUp(node);
        this.onLost(node);
      }
      if (isUnused) this.#channels.delete(node);
    }
  }
}
