import { GatewayError, type PanelHost } from "./gateway_request.ts";
import { linesOf } from "./json_lines_reader.ts";
import { countText, microsText } from "./number_format.ts";
import { type Child, h } from "./virtual_dom.ts";

/** The maximum length of the displayed text: the start of a result, or the end of a stream. */
const SHOWN_LENGTH_MAX = 50_000;
/** The minimum interval between reads and redraws of a stream. */
const PAUSE_MS = 50;

/** One call of the form, and its outcome. It is an ordinary `POST /SERVICE/METHOD`. */
export class FormCall {
  readonly #traceId = crypto.getRandomValues(new Uint32Array(4)).join("-");
  readonly #stopping = new AbortController();
  readonly #startedAtMs = performance.now();
  #endedAtMs: number | undefined;
  #text = "";
  /** The number of items received; undefined unless the result is a stream. */
  #items: number | undefined;
  #error: Error | undefined;

  /** `path` is SERVICE/METHOD. */
  constructor(private readonly host: PanelHost, private readonly path: string, query: string, body: string) {
    void this.#run(query, body).catch((error: Error) => {
      if (!this.#stopping.signal.aborted) this.#error = error;
    }).then(() => {
      this.#endedAtMs = performance.now();
      host.draw();
    });
  }

  get isRunning(): boolean {
    return this.#endedAtMs === undefined;
  }

  stop(): void {
    if (this.isRunning) this.#stopping.abort();
  }

  view(): Child {
    const error = this.#error;
    const { code = "Failed", data } = error instanceof GatewayError ? error : {};
    const status = error ? code : this.isRunning ? "Running" : this.#stopping.signal.aborted ? "Stopped" : "OK";
    const time = microsText(((this.#endedAtMs ?? performance.now()) - this.#startedAtMs) * 1000);
    const facts = [decodeURIComponent(this.path), time, this.#items !== undefined && countText(this.#items, "item")];
    const hasTrace = !this.isRunning && (data as { started?: unknown } | null | undefined)?.started !== false;
    const text = this.#text + (data === undefined || data === null ? "" : indented(data));
    const scrolling = {
      class: this.#items !== undefined && "follows",
      tabindex: 0,
      role: "group",
      "aria-label": "Result",
    };
    return [
      h(
        "header",
        {},
        h("b", { role: "status", class: error ? "bad" : status === "OK" ? "ok" : "off" }, status),
        h("span", { class: "note" }, facts.filter(Boolean).join(" · ")),
        hasTrace && h("button", { id: "call-trace", "data-trace": this.#traceId }, "Show trace"),
      ),
      error && h("p", { class: "failure", role: "alert" }, error.message),
      text !== "" && h("div", scrolling, h("pre", {}, text)),
    ];
  }

  async #run(query: string, body: string): Promise<void> {
    // Use server-sent events, which unlike JSON lines distinguish an error from an item that looks like one.
    const headers = { "Content-Type": "application/json", Accept: "text/event-stream", "Cell-Trace": this.#traceId };
    const { signal } = this.#stopping;
    const response = await this.host.request(`${this.path}?${query}`, { method: "POST", headers, body, signal });
    if (response.headers.get("Content-Type")?.startsWith(headers.Accept)) await this.#follow(response);
    else if (response.status !== 204) this.#text = indented(await response.json());
  }

  async #follow(response: Response): Promise<void> {
    let event = "";
    this.#items = 0;
    for await (const lines of linesOf(response)) {
      for (const line of lines) {
        const [, name, value = ""] = /^(event|data): (.*)/s.exec(line) ?? [];
        if (name === "event") event = value;
        if (name !== "data") continue;
        if (event === "end") return;
        if (event === "error") throw new GatewayError(JSON.parse(value));
        this.#items++;
        this.#text += `${value}\n`;
      }
      if (this.#text.length > SHOWN_LENGTH_MAX) this.#text = `…${this.#text.slice(-SHOWN_LENGTH_MAX)}`;
      this.host.draw();
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    }
    throw new Error("The stream was cut off.");
  }
}

function indented(value: unknown): string {
  const text = JSON.stringify(value, null, 2);
  const more = text.length - SHOWN_LENGTH_MAX;
  return more > 0 ? `${text.slice(0, SHOWN_LENGTH_MAX)}\n… and ${countText(more, "more character")}` : text;
}
