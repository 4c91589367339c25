import { commonBeginning, type FoundLines, type LogBeginning } from "../../../lib/host/logs/mod.ts";
import { localTime } from "../../options/time.ts";
import { say } from "../../terminal/stderr.ts";

/** Collects where the searched logs begin, so that nobody takes a missing line for one that was never logged. */
export class KeptLogs {
  readonly #beginnings = new Map<string, LogBeginning>();
  readonly #olderNodes = new Set<string>();
  readonly #said = new Set<string>();
  #hasMore = false;

  /** `since` is the time from which lines are wanted. */
  constructor(private readonly since: Date | undefined) {}

  /** Takes the answer of one node. */
  add({ hasMore, beginnings }: Omit<FoundLines, "lines">): void {
    this.#hasMore ||= hasMore;
    // An answer that stops at its limit has not reached the beginning.
    for (const one of hasMore ? [] : beginnings) {
      this.#beginnings.set(one.log, commonBeginning(this.#beginnings.get(one.log) ?? one, one));
    }
  }

  /** Takes a node whose agent has no archive. */
  addOlderNode(node: string): void {
    this.#olderNodes.add(node);
  }

  /** Returns a sentence for each log that begins later than the wanted lines. */
  notes(): string[] {
    const isLate = ({ time }: LogBeginning): boolean => this.since === undefined || time > this.since;
    const all = [...this.#beginnings.values()];
    const cut = all.filter((one) => one.isCut && isLate(one));
    const [first] = all.sort((one, other) => one.time.getTime() - other.time.getTime());
    const isYoung = first !== undefined && isLate(first) && cut.length === 0 && !this.#hasMore;
    return [
      ...cut.map(({ log, time }) => `the kept log of ${log} begins at ${localTime(time)}: older lines were removed`),
      ...isYoung && this.#olderNodes.size === 0 ? [`the kept log begins at ${localTime(first.time)}`] : [],
      ...[...this.#olderNodes].map((node) =>
        `node ${node} keeps only the last 8 MiB of each instance's log. To keep more, run: cell upgrade`
      ),
    ];
  }

  /** Prints the notes that it has not printed yet. */
  say(): void {
    for (const note of this.notes().filter((one) => !this.#said.has(one))) {
      this.#said.add(note);
      say(`note: ${note}`);
    }
  }
}
