import type { RunList, RunsAnswer, RunView } from "../run_types.ts";
import { heading, timeView } from "./card_parts.ts";
import type { PanelHost } from "./gateway_request.ts";
import { runTimeline } from "./run_timeline.ts";
import { type Child, h, type Shape } from "./virtual_dom.ts";

const ANSWER_MS_MAX = 15_000;
/** The least time between two refreshes that the viewer has not asked for. */
const REFRESH_MS = 2500;

/** The card with the runs of the selected service, and the timeline of one. */
export class RunPanel {
  #service: string | undefined;
  /** The selected key. Without one, the first run is shown. */
  #key: string | undefined;
  /** The latest list, which stays true while the service sleeps. */
  #list: RunList | undefined;
  #kind: RunsAnswer["kind"] | undefined;
  #problem: string | undefined;
  #dueAtMs = 0;
  /** Counts the requests, so that a late answer does not replace a newer one. */
  #requests = 0;

  constructor(private readonly host: PanelHost) {}

  /** Follows the selected service. It leaves one that has scaled to zero asleep. */
  refresh(service: string | undefined): void {
    if (service !== this.#service) {
      this.#service = service;
      this.#key =
        this.#list =
        this.#kind =
        this.#problem =
          undefined;
      this.#dueAtMs = 0;
      this.#requests++;
    }
    if (performance.now() >= this.#dueAtMs && !document.hidden && this.#kind !== "no-workflows") void this.#ask("GET");
  }

  /** Shows the runs of a key, or else the present ones again, and wakes the service for that. */
  choose(key = this.#key): void {
    this.#key = key;
    void this.#ask("POST");
  }

  /** Returns nothing unless the selected service is known to have workflows. `nowMs` is the gateway's time. */
  view(nowMs: number): Child {
    if (this.#kind === undefined || this.#kind === "no-workflows") return undefined;
    const { runs = [], chosen = [], hasMore = false } = this.#list ?? {};
    const key = this.#key ?? chosen[0]?.key;
    return [
      heading("Runs", `of ${this.#service}, failed and newest first`),
      this.#list && runs.length === 0 && h("p", { class: "empty" }, "No runs yet. A call of a workflow starts one."),
      runs.length > 0 && h(
        "div",
        { class: "halves" },
        h("div", { id: "run-list", role: "group", "aria-label": "Runs" }, runs.map((run) => entryView(run, key))),
        h(
          "div",
          { id: "run-timeline", tabindex: 0, role: "group", "aria-label": "Steps of the run" },
          chosen.filter((run) => run.key === key).map((run) => runTimeline(run, nowMs)),
        ),
      ),
      hasMore && h("p", { key: "more", class: "note" }, `cell runs ${this.#service} KEY shows any other run.`),
      this.#kind === "asleep" &&
      h(
        "p",
        { key: "asleep", class: "note" },
        "The service has scaled to zero. ",
        h("button", { id: "runs-wake" }, "Wake it"),
      ),
      this.#problem && h("p", { key: "problem", class: "note" }, this.#problem),
    ];
  }

  async #ask(method: "GET" | "POST"): Promise<void> {
    if (this.#service === undefined) return;
    const request = ++this.#requests;
    this.#dueAtMs = Infinity;
    const query = new URLSearchParams(this.#key === undefined ? {} : { key: this.#key });
    const init = { method, signal: AbortSignal.timeout(ANSWER_MS_MAX) };
    const answer = await this.host.request(`_cell/runs/${this.#service}?${query}`, init)
      .then((response) => response.json() as Promise<RunsAnswer>).catch((error: Error) => error.message);
    if (request !== this.#requests) return;
    this.#dueAtMs = performance.now() + REFRESH_MS;
    this.#problem = typeof answer === "string" ? answer : undefined;
    if (typeof answer !== "string") {
      this.#kind = answer.kind;
      if (answer.kind === "runs") this.#list = answer;
    }
    this.host.draw();
  }
}

function entryView({ workflow, key, state, startedAtMs, step }: RunView, chosenKey: string | undefined): Shape {
  return h(
    "button",
    { key: `${workflow} ${key}`, "data-run": key, "aria-current": key === chosenKey && "true" },
    h("span", { class: "step-name" }, h("b", {}, key), ` ${workflow}`),
    h("span", { class: `run-state ${state}` }, state),
    h("span", { class: "note" }, timeView(startedAtMs), step !== null && ` · ${step}`),
  );
}
