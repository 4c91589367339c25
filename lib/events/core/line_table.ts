import { MINUTE, SECOND } from "../../base/mod.ts";
import { SILENCE_MS_MAX } from "./event_limits.ts";
import type { EventHost } from "./event_host.ts";
import type { KnownHandler } from "./handler_book.ts";
import { type HandlerReport, type InstanceReport, LOCAL, type NodeReport, type Room } from "./line_messages.ts";

/** Events wait this long for the first report of a new line, so that they go to the right instance at once. */
const PATIENCE_MS = 2 * SECOND;
/** A lost line is opened again after this time, which doubles up to the second value. */
const REDIAL_MS_FIRST = SECOND / 4;
const REDIAL_MS_MAX = 4 * SECOND;
/** A line that nothing has needed for this long is closed. */
const UNUSED_MS_MAX = 1 * MINUTE;

/** One instance as a place for the events of one handler. */
export interface Seat extends HandlerReport {
  /** NODE/INSTANCE: the same on all nodes, and after a restart of the instance. */
  readonly id: string;
  /** The node's id, or `LOCAL`. */
  readonly node: string;
  readonly room: Room;
  readonly instance: InstanceReport;
}

interface Line {
  /** Undefined until the first report. */
  report: NodeReport | undefined;
  isDialed: boolean;
  /** When it was dialed, or last heard of, or lost. */
  sinceMs: number;
  neededMs: number;
  /** Losses since the last report. */
  losses: number;
}

/** The lines that this node has opened, with the last report on each. A line exists only while something needs it. */
export class LineTable {
  /** Grows with every report and every loss. */
  revision = 0;
  readonly #lines = new Map<string, Line>();

  constructor(
    private readonly host: Pick<EventHost, "selfId" | "steadyMs" | "dial" | "hangUp">,
    private readonly onEnded: (node: string) => void,
  ) {}

  get isEmpty(): boolean {
    return this.#lines.size === 0;
  }

  /** Keeps lines to these nodes. Returns false while a first report is worth waiting for. */
  need(nodes: readonly string[]): boolean {
    const nowMs = this.host.steadyMs();
    let isSettled = true;
    for (const node of nodes) {
      let line = this.#lines.get(node);
      if (line === undefined) {
        this.#lines.set(
          node,
          line = { report: undefined, isDialed: false, sinceMs: -Infinity, neededMs: 0, losses: 0 },
        );
      }
      line.neededMs = nowMs;
      if (!line.isDialed && nowMs - line.sinceMs >= Math.min(REDIAL_MS_MAX, REDIAL_MS_FIRST * 2 ** (line.losses - 1))) {
        line.isDialed = true;
        line.sinceMs = nowMs;
        this.host.dial(node);
      }
      if (line.report === undefined && line.losses === 0 && nowMs - line.sinceMs < PATIENCE_MS) isSettled = false;
    }
    return isSettled;
  }

  /** Keeps the line to a node that has work of this one. */
  keep(node: string): void {
    const line = this.#lines.get(node);
    if (line !== undefined) line.neededMs = this.host.steadyMs();
  }

  isOpen(node: string): boolean {
    return this.#lines.get(node)?.report !== undefined;
  }

  /** The instances of a handler that this node can reach, sorted by id. */
  seatsOf({ id: handler, nodes }: KnownHandler): Seat[] {
    return nodes.flatMap((node) => {
      const report = this.#lines.get(node)?.report;
      return report?.instances.flatMap((instance) => {
        const found = instance.handlers.find((one) => one.handler === handler);
        const id = `${node === LOCAL ? this.host.selfId() : node}/${instance.name}`;
        return found === undefined ? [] : [{ ...found, id, node, room: report.room, instance }];
      }) ?? [];
    }).sort((a, b) => (a.id < b.id ? -1 : 1));
  }

  onReport(node: string, report: NodeReport): void {
    const line = this.#lines.get(node);
    if (line === undefined) return;
    Object.assign(line, { report, sinceMs: this.host.steadyMs(), losses: 0 });
    this.revision++;
  }

  onLost(node: string): void {
    const line = this.#lines.get(node);
    if (line === undefined) return;
    Object.assign(line, { report: undefined, isDialed: false, sinceMs: this.host.steadyMs(), losses: line.losses + 1 });
    this.revision++;
    this.onEnded(node);
  }

  /** A node has shown that it lives: a lost line to it is opened at the next need, and waited for. */
  onHeardOf(node: string): void {
    if (this.#lines.get(node)?.isDialed === false) this.#lines.delete(node);
  }

  /** Ends the lines that are silent or unused. */
  tick(): void {
    const nowMs = this.host.steadyMs();
    for (const [node, line] of this.#lines) {
      const isUnused = nowMs - line.neededMs > UNUSED_MS_MAX;
      const isSilent = node !== LOCAL && nowMs - line.sinceMs > SILENCE_MS_MAX;
      if (line.isDialed && (isUnused || isSilent)) {
        this.host.hangUp(node);
        this.onLost(node);
      }
      if (isUnused) this.#lines.delete(node);
    }
  }
}
