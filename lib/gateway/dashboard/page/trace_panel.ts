import type { Trace, TracesAnswer, TraceSummary } from "../trace_types.ts";
import type { PanelHost } from "./gateway_request.ts";
import { countText, microsText } from "./number_format.ts";
import { type Child, h, type Shape } from "./virtual_dom.ts";
import { stepName, waterfall } from "./waterfall.ts";
import { heading } from "./card_parts.ts";

const ANSWER_MS_MAX = 10_000;

/** The card with the list of traces and the waterfall of one. */
export class TracePanel {
  #answer: TracesAnswer = { slowest: [], chosen: null, missing: [] };
  /** The id of the selected trace. Without one, the slowest is shown. */
  #chosenId: string | undefined;
  #service: string | undefined;
  #showsFailedOnly = false;
  #isAsking = false;
  #problem: string | undefined;

  constructor(private readonly host: PanelHost) {}

  /** The trace whose steps are drawn. */
  get shown(): Trace | null {
    return this.#answer.chosen;
  }

  choose(id: string): void {
    this.#chosenId = id;
    void this.refresh(this.#service);
  }

  /** Switches between all traces and the failed ones. */
  toggleFailed(): void {
    this.#showsFailedOnly = !this.#showsFailedOnly;
    this.#chosenId = undefined;
    void this.refresh(this.#service);
  }

  /** Fetches the traces of a service, or of all. Never rejects. */
  async refresh(service: string | undefined): Promise<void> {
    if (service !== this.#service) this.#chosenId = undefined;
    this.#service = service;
    if (this.#isAsking || document.hidden) return;
    this.#isAsking = true;
    const id = this.#chosenId;
    const failed = this.#showsFailedOnly;
    try {
      const query = new URLSearchParams({
        ...(service && { service }),
        ...(id && { id }),
        ...(failed && { failed: "" }),
      });
      const response = await this.host.request(`_cell/traces?${query}`, { signal: AbortSignal.timeout(ANSWER_MS_MAX) });
      this.#take(await response.json(), id);
    } catch (error) {
      this.#problem = (error as Error).message;
    }
    this.#isAsking = false;
    this.host.draw();
    const isOutdated = id !== this.#chosenId || service !== this.#service || failed !== this.#showsFailedOnly;
    if (isOutdated) await this.refresh(this.#service);
  }

  view(): Child {
    const { slowest, chosen, missing } = this.#answer;
    const id = this.#chosenId ?? chosen?.summary.id;
    const tabStop = slowest.find((trace) => trace.id === id) ?? slowest[0];
    const notes = [
      this.#problem,
      missing.length > 0 && `No steps from ${missing.join(", ")}.`,
    ];
    const failed = this.#showsFailedOnly;
    const absence = failed ? "No failed traces." : "No traces yet. Requests, calls and events appear here.";
    return [
      heading(
        "Traces",
        `${failed ? "failed" : "failed, slow and latest"}${
          this.#service ? ` with ${this.#service}` : ""
        }, slowest first`,
        h("button", { id: "trace-failed", "aria-pressed": String(failed) }, "Only failed"),
      ),
      id === undefined ? h("p", { class: "empty" }, absence) : h(
        "div",
        { class: "halves" },
        h(
          "div",
          { id: "trace-list", role: "toolbar", "aria-orientation": "vertical", "aria-label": "Traces" },
          slowest.map((trace) => entryView(trace, trace.id === id, trace === tabStop)),
        ),
        h(
          "div",
          { id: "waterfall", tabindex: 0, role: "group", "aria-label": "Steps of the trace" },
          chosen?.summary.id === id
            ? [h("button", { id: "trace-logs", "data-card": "logs" }, "Show log lines"), waterfall(chosen)]
            : h("p", { class: "empty" }, "Waiting for this trace. The gateway keeps only the latest."),
        ),
      ),
      notes.map((note) => note && h("p", { key: note, class: "note" }, note)),
    ];
  }

  /**
   * Applies an answer. The list is frozen while it is hovered or focused, and a selected trace stays after the gateway
   * drops it.
   */
  #take({ slowest, chosen, missing }: TracesAnswer, id: string | undefined): void {
    const before = this.#answer;
    const isHovered = matchMedia("(hover: hover)").matches && document.querySelector("#trace-list :hover") !== null;
    const isHeld = isHovered || document.querySelector("#trace-list :focus-visible") !== null;
    const isFading = before.chosen !== null && before.chosen.summary.id === id &&
      before.chosen.rows.length > (chosen?.rows.length ?? 0);
    this.#answer = { slowest: isHeld ? before.slowest : slowest, chosen: isFading ? before.chosen : chosen, missing };
    this.#problem = undefined;
  }
}

function entryView(trace: TraceSummary, isChosen: boolean, isTabStop: boolean): Shape {
  const { id, startMs, steps, isStream, durationMs, message } = trace;
  const start = new Date(startMs);
  const day = start.toDateString() !== new Date().toDateString() && start.toDateString().slice(4, 10);
  const facts = [day, start.toTimeString().slice(0, 8), countText(steps, "step"), isStream && "stream"];
  return h(
    "button",
    { key: id, "data-trace": id, "aria-current": isChosen && "true", tabindex: isTabStop ? 0 : -1 },
    stepName(trace),
    h("span", { class: "time" }, microsText(durationMs * 1000)),
    h("span", { class: "note" }, facts.filter(Boolean).join(" · ")),
    message !== null && h("span", { class: "step-message" }, message),
  );
}
