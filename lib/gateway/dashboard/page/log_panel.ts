import type { LogAnswer, LogBatch, Overview } from "../overview_types.ts";
import type { Trace } from "../trace_types.ts";
import { controlsHeading, searchInput, timeView } from "./card_parts.ts";
import type { PanelHost } from "./gateway_request.ts";
import { followLines, linesOf } from "./json_lines_reader.ts";
import { type Line, withRows } from "./log_lines.ts";
import { countText } from "./number_format.ts";
import { type Child, h } from "./virtual_dom.ts";
import { stepName } from "./waterfall.ts";

/** The number of lines beyond which new ones push the oldest out. */
const LIVE_LINES_MAX = 500;
/** The number of lines beyond which older ones push the newest out. More would stall the page. */
const LINES_MAX = 3000;
/** The silence after which the stream reconnects. The gateway sends a batch at least every ten seconds. */
const SILENT_MS = 25_000;
/** A trace's lines may lie this far outside of its time, because clocks differ and output is stamped when it is read. */
const TRACE_MARGIN_MS = 1000;
/** The service name of the agents' own logs. */
export const NUCLEUS = "nucleus";

/** The lines that the card has read for its present controls. */
interface Reading {
  lines: Line[];
  /** The time up to which lines are left out, and can be loaded; null if none are. */
  older: number | null;
  /** The last answer of a search. */
  answer?: LogAnswer;
  isSearching: boolean;
  skipped: number;
  unfollowed: number;
  problem?: string | undefined;
  readonly ending: AbortController;
}

/** The card with log lines: the newest that match, then new ones as they come, and older ones on request. */
export class LogPanel {
  #service: string | undefined;
  #match = "";
  #trace: Trace | undefined;
  #isPaused = false;
  #reading = newReading();
  #stopStream = (): void => {};

  constructor(
    private readonly host: PanelHost,
    private readonly token: string | undefined,
    service: string | undefined,
  ) {
    this.#service = service;
  }

  /** The service whose lines are shown; undefined for all, or for those of a trace. */
  get service(): string | undefined {
    return this.#trace === undefined ? this.#service : undefined;
  }

  /** Shows the lines of a service, or of all. */
  select(service: string | undefined): void {
    this.#service = service;
    this.#trace = undefined;
    this.#restart();
  }

  /** Shows only the lines with these words. */
  filter(match: string): void {
    this.#match = match;
    this.#restart();
  }

  /** Shows the lines of a trace, whatever their service and words. */
  showTrace(trace: Trace): void {
    this.#trace = trace;
    this.filter("");
  }

  togglePause(): void {
    this.#isPaused = !this.#isPaused;
    if (this.#isPaused) this.#stopStream();
    else this.#restart();
  }

  /** Loads older lines. It pauses, because new lines would push them out again. */
  loadOlder(): void {
    if (this.#reading.isSearching || this.#reading.older === null) return;
    if (this.#isLive) this.togglePause();
    void this.#search(this.#reading, this.#reading.older);
  }

  /** Goes on after the page was hidden or had no connection. Lines that the user holds still stay. */
  resume(): void {
    if (this.#isLive) this.#restart();
  }

  stop(): void {
    this.#stopStream();
    if (this.#isLive) this.#reading.ending.abort();
  }

  get #isLive(): boolean {
    return !this.#isPaused && this.#trace === undefined;
  }

  view({ services }: Overview): Child {
    const { lines, older, answer, isSearching, skipped, unfollowed, problem } = this.#reading;
    const names = new Set([...services.map(({ name }) => name), NUCLEUS, ...this.#service ? [this.#service] : []]);
    const notes = [
      problem,
      ...answer?.missing ?? [],
      older === null && typeof answer?.keptSince === "number" &&
      ["Lines before ", timeView(answer.keptSince), " are no longer all kept."],
      skipped > 0 && `${countText(skipped, "line")} came too fast to be shown. A filter finds them.`,
      unfollowed > 0 && `${countText(unfollowed, "log")} not followed. Select a service to see its new lines.`,
    ];
    const trace = this.#trace?.summary;
    return [
      controlsHeading(
        "Logs",
        h(
          "select",
          { id: "log-service", "aria-label": "Service" },
          h("option", { value: "" }, "All services"),
          [...names].map((name) => h("option", { key: name, value: name }, name)),
        ),
        searchInput("log-match", "Filter", "Filter: words, -word, stderr", { "aria-keyshortcuts": "/" }),
        trace === undefined
          ? h(
            "button",
            { id: "log-pause", "aria-pressed": String(this.#isPaused) },
            this.#isPaused ? "Resume" : "Pause",
          )
          : h("button", { id: "log-all" }, "All lines"),
      ),
      trace &&
      h("p", { key: "trace", id: "log-trace" }, "The lines of ", stepName(trace), " at ", timeView(trace.startMs)),
      h(
        "div",
        { key: "lines", id: "log-lines", tabindex: 0, role: "log", "aria-live": "off", "aria-label": "Log lines" },
        older !== null &&
          h(
            "button",
            { id: "log-older", "aria-disabled": String(isSearching) },
            isSearching ? "Searching…" : "Load older lines",
          ),
        lines.length === 0 ? h("p", { class: "empty" }, this.#absence()) : lines.map(({ shape }) => shape),
      ),
      notes.map((note) => note && h("p", { class: "note" }, note)),
    ];
  }

  /** Says only what is known about lines that are not there. */
  #absence(): string {
    const { answer, older, problem } = this.#reading;
    if (answer === undefined) return problem === undefined ? "Searching…" : "The logs cannot be read.";
    if (answer.missing.length > 0) return "No lines from the nodes that answer.";
    if (older !== null) return "None of the latest lines matches.";
    if (this.#match !== "") return "No line matches.";
    return this.#trace === undefined ? "No lines yet. Deployed services have logs." : "This trace has left no lines.";
  }

  /** Drops the lines at once, so that none stands under other controls than its own. */
  #restart(): void {
    this.#stopStream();
    this.#reading.ending.abort();
    const reading = this.#reading = newReading();
    if (!this.#isLive) return void this.#search(reading);
    if (document.hidden) return;
    const request = { url: `_cell/logs?${this.#query()}`, token: this.token, silentMs: SILENT_MS };
    let wasDown = false;
    this.#stopStream = followLines<LogBatch>(request, {
      onLine: ({ rows, skipped, unfollowed }) => {
        // Lines were missed while the connection was down.
        if (wasDown) return this.#restart();
        Object.assign(reading, { skipped: reading.skipped + skipped, unfollowed });
        this.#keepNewest(reading, withRows(reading.lines, rows, "stream"));
        this.host.draw();
      },
      onOutage: ({ message }) => {
        wasDown = true;
        reading.problem = message;
        this.host.draw();
      },
    });
    void this.#search(reading);
  }

  #query(): URLSearchParams {
    const scope = this.#trace === undefined ? this.#service && { service: this.#service } : traceQuery(this.#trace);
    return new URLSearchParams({ match: this.#match, ...scope });
  }

  /** Searches for the newest lines, or for those up to `until`. Never rejects. */
  async #search(reading: Reading, until?: number): Promise<void> {
    const query = this.#query();
    if (until !== undefined) query.set("until", String(until));
    reading.isSearching = true;
    try {
      const answer = await answerOf(
        await this.host.request(`_cell/log-search?${query}`, { signal: reading.ending.signal }),
      );
      const lines = withRows(reading.lines, answer.rows, "search");
      if (until === undefined) {
        // The stream may have pushed lines out during the search.
        reading.older = answer.older === null ? reading.older : Math.max(answer.older, reading.older ?? 0);
        this.#keepNewest(reading, lines);
      } else Object.assign(reading, { lines: lines.slice(0, LINES_MAX), older: answer.older, problem: undefined });
      reading.answer = answer;
    } catch (error) {
      if (!reading.ending.signal.aborted) reading.problem = (error as Error).message;
    }
    reading.isSearching = false;
    this.host.draw();
  }

  /** Keeps lines without a gap: a quiet service's last lines may be older than a busy one's that are not loaded. */
  #keepNewest(reading: Reading, lines: readonly Line[]): void {
    if (lines.length > LIVE_LINES_MAX) {
      reading.older = Math.max(lines.at(-LIVE_LINES_MAX)!.time - 1, reading.older ?? 0);
    }
    reading.lines = lines.filter(({ time }) => time > (reading.older ?? -Infinity));
  }
}

function newReading(): Reading {
  return { lines: [], older: null, isSearching: false, skipped: 0, unfollowed: 0, ending: new AbortController() };
}

function traceQuery({ summary: { startMs }, rows, request }: Trace): Record<string, string> {
  const endMs = startMs + Math.max(...rows.map(({ offsetMs, durationMs }) => offsetMs + durationMs));
  return {
    services: [...new Set(rows.map(({ service }) => service))].join(),
    from: String(Math.floor(startMs - TRACE_MARGIN_MS)),
    to: String(Math.ceil(endMs + TRACE_MARGIN_MS)),
    ...request !== null && { request },
  };
}

async function answerOf(response: Response): Promise<LogAnswer> {
  for await (const lines of linesOf(response)) {
    const answer = lines.map((line): LogAnswer | object => JSON.parse(line)).find((line) => "rows" in line);
    if (answer !== undefined) return answer;
  }
  throw new Error("The search was cut off.");
}
