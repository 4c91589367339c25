/** The page's state and its events. Every event changes the state and draws all of it again. */
import type { LiveLine } from "../overview_types.ts";
import { show } from "./virtual_dom.ts";
import { type Graphs, withHistory } from "./history_points.ts";
import { iconUrl } from "./status_icons.ts";
import { followLines } from "./json_lines_reader.ts";
import { LogPanel } from "./log_panel.ts";
import type { PageState } from "./page_state.ts";
import { CallPanel } from "./call_panel.ts";
import { type PanelHost, requestWith } from "./gateway_request.ts";
import { RunPanel } from "./run_panel.ts";
import { TracePanel } from "./trace_panel.ts";
import { pageView, type Panels } from "./page_view.ts";
import { needsToken, summaryOf } from "./status_summary.ts";

const TOKEN_KEY = "cell-token";
const THEME_KEY = "cell-theme";
/** The silence after which the stream reconnects. The gateway sends an overview every second. */
const LIVE_SILENT_MS = 4000;
/** A filter is applied when the typing pauses for this long. */
const TYPING_MS = 250;
/** The padding of a card on both sides. */
const CARD_PADDING = 34;
const NO_GRAPHS: Graphs = { stepMs: 0, points: new Map() };

const state: PageState = {
  overview: undefined,
  inventory: undefined,
  time: 0,
  receivedAt: 0,
  outage: undefined,
  hasToken: false,
  graphs: NO_GRAPHS,
  pointer: undefined,
  selected: selectedByAddress(),
  search: "",
  showsAllTroubles: false,
  pictureWidth: 0,
};
let token: string | undefined;
let panels = newPanels();
let stopLive = (): void => {};
let typing: ReturnType<typeof setTimeout> | undefined;

function newPanels(): Panels {
  const host: PanelHost = { request: (url, init) => requestWith(token, url, init), draw };
  const logs = new LogPanel(host, token, state.selected);
  return { call: new CallPanel(host), traces: new TracePanel(host), runs: new RunPanel(host), logs };
}

function find<Found extends Element = HTMLElement>(selector: string): Found | null {
  return document.querySelector<Found>(selector);
}

function selectedByAddress(): string | undefined {
  return /^#\/([a-z0-9-]+)$/.exec(location.hash)?.[1];
}

/**
 * Reads a stored value, after setting it to `value` or removing it for null. If the browser refuses storage, returns
 * `value`.
 */
function stored(storage: "localStorage" | "sessionStorage", key: string, value?: string | null): string | undefined {
  try {
    if (value === null) globalThis[storage].removeItem(key);
    else if (value !== undefined) globalThis[storage].setItem(key, value);
    return globalThis[storage].getItem(key) ?? undefined;
  } catch {
    return value ?? undefined;
  }
}

function draw(): void {
  const { level, text } = summaryOf(state);
  document.title = `${text} · Cell`;
  const icon = find<HTMLLinkElement>("link[rel=icon]")!;
  if (icon.href !== iconUrl(level)) icon.href = iconUrl(level);
  if (document.hidden) return;
  const before = find("#log-lines");
  const followsEnd = before === null || before.scrollHeight - before.scrollTop - before.clientHeight < 24;
  const first = find("#log-lines .line");
  const firstTop = first?.offsetTop ?? 0;
  const scrolled = before?.scrollTop ?? 0;
  show(find("#page")!, pageView(state, panels));
  if (followsEnd) find("#log-lines")?.scrollTo({ top: 1e9 });
  // Browsers do not hold the place of a list that is scrolled to its top when older lines are put there.
  else if (first?.isConnected && first.offsetTop > firstTop) before.scrollTop = scrolled + first.offsetTop - firstTop;
  for (
    const [id, value] of [["#log-service", panels.logs.service ?? ""], ["#call-service", panels.call.service]] as const
  ) {
    const choice = find<HTMLSelectElement>(id);
    if (choice !== null && choice.value !== value) choice.value = value;
  }
  const width = (find("#calls")?.offsetWidth ?? CARD_PADDING) - CARD_PADDING;
  if (width === state.pictureWidth) return;
  state.pictureWidth = width;
  show(find("#page")!, pageView(state, panels));
}

/** Opens the live stream. A `given` token is stored for this tab only. */
function connect(given?: string | null): void {
  // Strip the characters that a header cannot hold, which pasted tokens often contain.
  token = stored("sessionStorage", TOKEN_KEY, given && given.replace(/[^!-~]/g, ""));
  state.hasToken = token !== undefined;
  // Reset the panels, so that results fetched with the previous token are not shown under the new one.
  panels.call.stop();
  panels.logs.stop();
  panels = newPanels();
  clearLogFilter();
  stopLive();
  stopLive = followLines<LiveLine>({ url: "_cell/live", token, silentMs: LIVE_SILENT_MS }, {
    onLine({ overview, history, time, inventory }, isFirst) {
      const graphs = withHistory(isFirst ? NO_GRAPHS : state.graphs, history);
      Object.assign(state, { overview, graphs, time, receivedAt: Date.now(), outage: undefined });
      if (isFirst || inventory !== undefined) state.inventory = inventory;
      if (isFirst) panels.logs.resume();
      panels.call.onOverview(overview);
      if (isFirst && panels.call.service === "") panels.call.onSelected(state.selected, overview);
      void panels.traces.refresh(state.selected);
      panels.runs.refresh(state.selected);
      draw();
    },
    onOutage(outage) {
      state.outage = outage;
      panels.logs.stop();
      if (needsToken(outage)) Object.assign(state, { overview: undefined, search: "" });
      draw();
    },
  });
}

function clearLogFilter(): void {
  clearTimeout(typing);
  const field = find<HTMLInputElement>("#log-match");
  if (field !== null) field.value = "";
}

function setTheme(theme: string | undefined): void {
  if (theme !== undefined) document.documentElement.dataset["theme"] = theme;
}

const BUTTONS: { readonly [id: string]: () => void } = {
  theme() {
    const now = document.documentElement.dataset["theme"];
    const isDark = now === undefined ? matchMedia("(prefers-color-scheme: dark)").matches : now === "dark";
    setTheme(stored("localStorage", THEME_KEY, isDark ? "light" : "dark"));
  },
  "forget-token": () => connect(null),
  "all-troubles": () => void (state.showsAllTroubles = !state.showsAllTroubles),
  "call-stop": () => panels.call.stop(),
  "call-json": () => panels.call.toggleJson(),
  "trace-failed": () => panels.traces.toggleFailed(),
  "runs-wake": () => panels.runs.choose(),
  "call-trace"() {
    draw();
    find("#waterfall")!.focus();
    find("#traces")!.scrollIntoView({ block: "center" });
  },
  "trace-logs"() {
    clearLogFilter();
    panels.logs.showTrace(panels.traces.shown!);
  },
  "log-pause": () => panels.logs.togglePause(),
  "log-older": () => panels.logs.loadOlder(),
  "log-all": () => panels.logs.select(state.selected),
};

addEventListener("click", (event) => {
  const button = (event.target as Element).closest("button");
  // A quick call has ended before the second click of a double click, which would repeat it.
  if (button?.id === "call-send" && event.detail > 1) return event.preventDefault();
  if (button?.dataset["trace"] !== undefined) panels.traces.choose(button.dataset["trace"]);
  if (button?.dataset["run"] !== undefined) panels.runs.choose(button.dataset["run"]);
  const card = document.getElementById(button?.dataset["card"] ?? "");
  card?.focus();
  card?.scrollIntoView();
  BUTTONS[button?.id ?? ""]?.();
  draw();
});
addEventListener("submit", (event) => {
  event.preventDefault();
  if (event.target === find("#token-form")) return connect(find<HTMLInputElement>("#token")!.value);
  panels.call.submit();
  draw();
});
addEventListener("invalid", ({ target }) => {
  if (find("#call")?.contains(target as Element)) panels.call.forgetResult();
  draw();
}, { capture: true });
addEventListener("input", ({ target }) => {
  const { id, value } = target as HTMLInputElement;
  if (find("#call")?.contains(target as Element)) {
    panels.call.onInput(target as HTMLInputElement);
    draw();
  }
  if (id === "service-search") {
    state.search = value.trim().toLowerCase();
    draw();
  }
  // The address does not change if the lines of a trace are left for those of the selected service.
  if (id === "log-service" && value === state.selected) panels.logs.select(value);
  if (id === "log-service") location.hash = `#/${value}`;
  if (id !== "log-match") return;
  clearTimeout(typing);
  typing = setTimeout(() => {
    panels.logs.filter(value.trim());
    draw();
  }, TYPING_MS);
});
addEventListener("hashchange", () => {
  state.selected = selectedByAddress();
  if (state.overview !== undefined) panels.call.onSelected(state.selected, state.overview);
  void panels.traces.refresh(state.selected);
  panels.runs.refresh(state.selected);
  panels.logs.select(state.selected);
  draw();
  if (document.activeElement?.id !== "log-service") find("tr.details")?.scrollIntoView({ block: "nearest" });
});
addEventListener("keydown", (event) => {
  const target = event.target as HTMLElement;
  if (event.key === "Enter" && (event.ctrlKey || event.metaKey) && target.matches("#call-form *")) {
    event.preventDefault();
    find("#call-send")!.click();
  }
  if (target.matches("#trace-list button") && ["ArrowDown", "ArrowUp"].includes(event.key)) {
    event.preventDefault();
    const next = (event.key === "ArrowDown" ? target.nextSibling : target.previousSibling) as HTMLElement | null;
    next?.focus();
    next?.click();
  }
  if (target.matches("input, textarea") || event.ctrlKey || event.metaKey || event.altKey) return;
  if (event.key === "Escape") location.hash = "#/";
  if (event.key !== "/") return;
  event.preventDefault();
  find("#log-match")?.focus();
});
for (const type of ["pointermove", "pointerout"] as const) {
  addEventListener(type, ({ target, clientX, relatedTarget }) => {
    const graph = ((type === "pointerout" ? relatedTarget : target) as Element | null)?.closest?.(".spark");
    const { left = 0, width = 0 } = graph?.getBoundingClientRect() ?? {};
    const pointer = width === 0 ? undefined : Math.min(1, Math.max(0, (clientX - left) / width));
    if (pointer === state.pointer) return;
    state.pointer = pointer;
    draw();
  });
}
addEventListener("resize", draw);
document.addEventListener("visibilitychange", () => {
  if (document.hidden) panels.logs.stop();
  else if (state.overview !== undefined) panels.logs.resume();
  draw();
});

setTheme(stored("localStorage", THEME_KEY));
draw();
// A token may come in the address, as for a screen on a wall. It must not stay in the browser's history.
const given = new URLSearchParams(location.search).get("token") ?? undefined;
if (given !== undefined) history.replaceState(null, "", location.pathname + location.hash);
connect(given);
