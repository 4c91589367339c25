import { SECOND } from "../../lib/base/mod.ts";
import type { LoadResult } from "../../lib/rpc/load_generator/mod.ts";
import type { TransportInUse } from "../../lib/rpc/routing/mod.ts";
import { stdoutStyle } from "../terminal/color.ts";
import { formatDuration, formatMicros } from "../options/duration.ts";
import { say } from "../terminal/stderr.ts";
import { printLines } from "../terminal/stdout.ts";
import { type Column, table } from "../terminal/table.ts";
import { transportText } from "../options/transport_option.ts";

/** Rows are printed as they are measured, so each column reserves the width of its largest likely value. */
const COLUMNS: readonly Column[] = [
  { title: "CALLERS", align: "right", widthMin: 7 },
  { title: "CALLS/S", align: "right", widthMin: 9 },
  { title: "P50", align: "right", widthMin: 7 },
  { title: "P90", align: "right", widthMin: 7 },
  { title: "P99", align: "right", widthMin: 7 },
  { title: "P99.9", align: "right", widthMin: 7 },
  { title: "MAX", align: "right", widthMin: 7 },
  { title: "ERRORS", align: "right", widthMin: 6 },
];

/** Prints the results of `cell bench` as they are measured. The method and the transport are printed on stderr. */
export class BenchTable {
  #announced: TransportInUse | undefined;
  #hasTitle = false;

  constructor(private readonly method: string, private readonly durationMs: number) {}

  /** Prints the transport that the following rows are measured over. */
  async announce(transport: TransportInUse | undefined): Promise<void> {
    const over = transport === undefined ? "" : ` over ${transportText(transport)}`;
    if (!this.#hasTitle) {
      say(`${this.method}${over}, ${this.durationMs / SECOND} s for each line`);
      await printLines([stdoutStyle().dim(table(COLUMNS, [])[0]!)]);
    } else if (over !== "" && transport !== this.#announced) say(`from here on${over}`);
    this.#hasTitle = true;
    this.#announced = transport ?? this.#announced;
  }

  /** Prints the final transport if it differs from the last one announced. */
  end(transport: TransportInUse | undefined): void {
    if (transport !== undefined && transport !== this.#announced) say(`at the end over ${transportText(transport)}`);
  }

  /** Adds a row. */
  async add(result: LoadResult): Promise<void> {
    const { p50Micros, p90Micros, p99Micros, p999Micros, maxMicros } = result;
    const cells = [
      String(result.concurrency),
      Math.round(result.callsPerSecond).toLocaleString("en-US"),
      ...[p50Micros, p90Micros, p99Micros, p999Micros, maxMicros].map(formatMicros),
      String(result.errors),
    ];
    await printLines(table(COLUMNS, [cells]).slice(1));
    const { answeredMs, firstError } = result;
    if (answeredMs === undefined) return;
    say(
      `nothing was answered after ${
        formatDuration(answeredMs)
      }: ${firstError}. CALLS/S covers only the time before that.`,
    );
  }
}
