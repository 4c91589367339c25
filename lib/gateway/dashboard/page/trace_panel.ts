import type { TracesAnswer, TraceSummary } from "../trace_types.ts";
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
  #isAsking = false;
  #problem: string | undefined;

  constructor(private readonly host: PanelHost) {}

  choose(id: string): void {
    this.#chosenId = id;
    void this.refresh(this.#service);
  }

  /** Fetches the traces of a service, or of all. Never rejects. */
  async refresh(service: string | undefined): Promise<void> {
    if (service !== this.#service) this.#chosenId = undefined;
    this.#service = service;
    if (this.#isAsking || document.hidden) return;
    this.#isAsking = true;
    const id = this.#chosenId;
    try {
      const query = new URLSearchParams({ ...(service && { service }), ...(id && { id }) });
      const response = await this.host.request(`_cell/traces?${query}`, { signal: AbortSignal.timeout(ANSWER_MS_MAX) });
      this.#take(await response.json(), id);
    } catch (error) {
      this.#problem = (error as Error).message;
    }
    this.#isAsking = false;
    this.host.draw();
    if (id !== this.#chosenId || service !== this.#service) await this.refresh(this.#service);
  }

  view(): Child {
    const { slowest, chosen, missing } = this.#answer;
    const id = this.#chosenId ?? chosen?.summary.id;
    const tabStop = slowest.find((trace) => trace.id === id) ?? slowest[0];
    const notes = [
      this.#problem,
      missing.length > 0 && `No steps from ${missing.join(", ")}.`,
    ];
    return [
      heading("Traces", `failed, slow and latest${this.#service ? ` with ${this.#service}` : ""}, slowest first`),
      id === undefined ? h("p", { class: "empty" }, "No traces yet. Requests, calls and events appear here.") : h(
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
            ? waterfall(chosen)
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
  const { id, startMs, steps, isStream, durationMs } = trace;
  const start = new Date(startMs);
  const day = start.toDateString() !== new Date().toDateString() && start.toDateString().slice(4, 10);
  const facts = [day, start.toTimeString().slice(0, 8), countText(steps, "step"), isStream && "stream"];
  return h(
    "button",
    { key: id, "data-trace": id, "aria-current": isChosen && "true", tabindex: isTabStop ? 0 : -1 },
    stepName(trace),
    h("span", { class: "time" }, microsText(durationMs * 1000)),
    h("span", { class: "note" }, facts.filter(Boolean).join(" · ")),
  );
}
