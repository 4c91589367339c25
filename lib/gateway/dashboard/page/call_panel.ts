import type { MethodForm } from "../form_types.ts";
import type { Overview } from "../overview_types.ts";
import { FormCall } from "./form_call.ts";
import { draftsOf } from "./form_drafts.ts";
import { fieldView, requestOf } from "./form_fields.ts";
import type { PanelHost } from "./gateway_request.ts";
import { type Child, h, type Shape } from "./virtual_dom.ts";
import { controlsHeading } from "./card_parts.ts";

/** A process younger than this may have a new schema, so the forms are reloaded. */
const YOUNG_MS = 3000;

/**
 * The panel that calls a method. Entered values last until the page closes, even across other selections and schema
 * changes.
 */
export class CallPanel {
  service = "";
  #method = "";
  /** The service's forms, or a message that explains why there are none. */
  #forms: readonly MethodForm[] | string = "";
  /** Identifies the instances for which the forms were loaded. */
  #instances = "";
  readonly #drafts = new Map<string, string>();
  /** The bodies of the forms that are edited as JSON. */
  readonly #bodies = new Map<string, string>();
  #problem: string | undefined;
  #call: FormCall | undefined;

  constructor(private readonly host: PanelHost) {}

  get #form(): MethodForm | undefined {
    const forms = this.#forms;
    return typeof forms === "string" ? undefined : forms.find(({ name }) => name === this.#method) ?? forms[0];
  }

  get #path(): string {
    return `${this.service}/${encodeURIComponent(this.#form!.name)}`;
  }

  /**
   * Switches the call form to the service selected on the page, if it has a running instance. Loading the form would
   * otherwise start a service that is scaled to zero.
   */
  onSelected(service: string | undefined, { services }: Overview): void {
    if (service !== this.service && services.some(({ name, up }) => name === service && up > 0)) this.#choose(service!);
  }

  /** Reads the types again when the instances of the service change. */
  onOverview({ services }: Overview): void {
    const up = services.find(({ name }) => name === this.service)?.instances.filter(({ state }) => state === "up") ??
      [];
    const before = this.#instances;
    this.#instances = up.map(({ node, instance, release }) => `${node} ${instance} ${release}`).join();
    if (up.some(({ uptimeMs }) => before !== this.#instances || (uptimeMs ?? Infinity) < YOUNG_MS)) void this.#load();
  }

  onInput({ id, type, value, checked }: HTMLInputElement): void {
    this.#problem = undefined;
    if (id === "call-service") this.#choose(value);
    else if (id === "call-method") this.#method = value;
    else if (id === "call-body") this.#bodies.set(this.#path, value);
    else this.#drafts.set(id, type !== "checkbox" ? value : checked ? "true" : "");
  }

  /** Switches between editing the fields and editing the JSON body. JSON that the fields cannot hold stays as it is. */
  toggleJson(): void {
    const edited = this.#bodies.get(this.#path);
    this.#attempt(() => {
      if (edited === undefined) return void this.#bodies.set(this.#path, this.#request().body);
      for (const [id, text] of draftsOf(this.#form!, this.#path, edited)) this.#drafts.set(id, text);
      this.#bodies.delete(this.#path);
    });
  }

  /** Removes the result of the last call, which must not look like the result of input that was refused. */
  forgetResult(): void {
    if (!this.#call?.isRunning) this.#call = undefined;
  }

  /** Calls the method, unless a call runs. */
  submit(): void {
    if (this.#call?.isRunning) return;
    this.#attempt(() => {
      const { query, body } = this.#request();
      this.#call = new FormCall(this.host, this.#path, query, this.#bodies.get(this.#path) ?? body);
    });
  }

  stop(): void {
    this.#call?.stop();
  }

  view({ services }: Overview): Child {
    const form = this.#form;
    const forms = this.#forms;
    const names = new Set(["", ...services.map(({ name }) => name), this.service]);
    const option = (value: string, chosen: string) =>
      h("option", { key: value, value, selected: value === chosen }, value || "Choose a service");
    const methods = typeof forms !== "string" && form && forms.map(({ name }) => option(name, form.name));
    const absence = typeof forms === "string" ? forms : `${this.service} has no methods.`;
    return [
      controlsHeading(
        "Call a method",
        h(
          "select",
          { id: "call-service", "aria-label": "Service to call" },
          [...names].map((name) => option(name, this.service)),
        ),
        methods && h("select", { key: this.service, id: "call-method", "aria-label": "Method" }, methods),
      ),
      form === undefined ? absence && h("p", { class: "empty" }, absence) : h(
        "div",
        { class: "halves" },
        this.#formView(form),
        h("div", { id: "call-result" }, this.#call?.view() ?? h("p", { class: "empty" }, "The result appears here.")),
      ),
    ];
  }

  #formView({ signature, doc, fields, bodyField }: MethodForm): Shape {
    const body = this.#bodies.get(this.#path);
    const shown = fields.filter(({ name }) => body === undefined || (bodyField !== null && name !== bodyField));
    const isRunning = this.#call?.isRunning === true;
    return h(
      "form",
      { key: this.#path, id: "call-form" },
      h("code", {}, signature),
      doc && h("p", { class: "doc" }, doc),
      shown.map((field) => fieldView(field, this.#path, this.#drafts)),
      body !== undefined && h("textarea", { id: "call-body", "aria-label": "Body as JSON", spellcheck: "false" }, body),
      this.#problem && h("p", { key: "problem", class: "failure", role: "alert" }, this.#problem),
      // Use `aria-disabled`, because a button that is disabled or removed would lose the keyboard focus.
      h(
        "div",
        { class: "controls" },
        h(
          "button",
          { id: "call-send", "aria-disabled": String(isRunning), "aria-keyshortcuts": "Control+Enter" },
          "Call",
        ),
        h("button", { id: "call-stop", type: "button", "aria-disabled": String(!isRunning) }, "Stop"),
        fields.length > 0 &&
          h("button", { id: "call-json", type: "button", "aria-pressed": String(body !== undefined) }, "Edit as JSON"),
      ),
    );
  }

  #request(): ReturnType<typeof requestOf> {
    return requestOf(this.#form!, this.#path, this.#drafts);
  }

  /** Runs a step that reads the input, and shows its error below the fields. */
  #attempt(step: () => void): void {
    this.#problem = undefined;
    try {
      step();
    } catch (error) {
      this.#problem = (error as Error).message;
      this.forgetResult();
    }
  }

  #choose(service: string): void {
    this.service = service;
    this.#forms = service && "Reading its methods…";
    if (service !== "") void this.#load();
  }

  async #load(): Promise<void> {
    const { service, host } = this;
    const forms = await host.request(`_cell/forms/${service}`, { method: "POST" })
      .then((response): Promise<MethodForm[]> => response.json()).catch((error: Error) => error.message);
    // Keep the form while its service restarts. A call will show the error.
    if (service !== this.service || (typeof forms === "string" && this.#form !== undefined)) return;
    this.#forms = forms;
    this.#method = this.#form?.name ?? "";
    host.draw();
  }
}
