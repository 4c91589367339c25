import type { ClusterFinding, Overview } from "../overview_types.ts";
import type { Level } from "../level.ts";
import { type Child, h, type Shape } from "./virtual_dom.ts";
import { countText, durationText, microsText, percentText, rateText } from "./number_format.ts";
import { nodesText } from "./card_parts.ts";
import { linkTo, mark } from "./status_icons.ts";
import type { PageState } from "./page_state.ts";

/** The number of findings shown by default. More would push the charts off the screen. */
const FINDINGS_SHOWN = 5;

/** The state of the whole cluster in a few words. */
export function summaryOf({ overview, outage }: PageState): { level: Level; text: string } {
  if (needsToken(outage)) return { level: "off", text: "Token needed" };
  if (outage !== undefined) return { level: "bad", text: "No connection" };
  if (overview === undefined) return { level: "off", text: "Connecting" };
  const bad = overview.findings.filter(({ severity }) => severity === "problem").length;
  const warned = overview.findings.length - bad;
  const parts = [bad > 0 && countText(bad, "problem"), warned > 0 && countText(warned, "warning")];
  return {
    level: bad > 0 ? "bad" : warned > 0 ? "warn" : "ok",
    text: parts.filter(Boolean).join(", ") || "All is well",
  };
}

/** Whether the gateway has refused the token, or the lack of one. */
export function needsToken(outage: PageState["outage"]): boolean {
  return outage?.status === 401 || outage?.status === 403;
}

/** The top of the page: the overall status, the totals, and each finding with its place. */
export function statusSummary(state: PageState): Shape {
  const { overview, outage, receivedAt, showsAllTroubles } = state;
  const { level, text } = summaryOf(state);
  const current = outage === undefined ? overview : undefined;
  const findings = current?.findings ?? [];
  const age = overview === undefined ? "" : ` The figures below are ${durationText(Date.now() - receivedAt)} old.`;
  return h(
    "section",
    { key: "verdict", id: "verdict", class: `card ${level}` },
    h(
      "div",
      { class: "summary" },
      h(
        "div",
        {},
        h("h1", { "aria-live": "polite" }, mark(level), text),
        h("p", {}, outage === undefined ? current && sizeText(current) : `${outage.message}${age}`),
      ),
      current && totals(current),
    ),
    findings.length > 0 &&
      h("ul", { id: "troubles" }, findings.slice(0, showsAllTroubles ? undefined : FINDINGS_SHOWN).map(findingView)),
    findings.length > FINDINGS_SHOWN &&
      h("button", { id: "all-troubles" }, showsAllTroubles ? "Show fewer" : `Show all ${findings.length}`),
  );
}

/** Renders the form that asks for a token. */
export function tokenView({ outage, hasToken }: PageState): Shape {
  return h(
    "form",
    { key: "token", id: "token-form", class: "card" },
    h("h1", {}, "This gateway needs a token"),
    h(
      "p",
      {},
      "Run ",
      h("code", {}, "cell dashboard"),
      " for a link, or make a lasting token on its node: ",
      h("code", {}, "cell gateway token create --observe"),
    ),
    h(
      "div",
      { class: "controls" },
      h("input", {
        id: "token",
        type: "password",
        "aria-label": "Token",
        placeholder: "Token",
        required: true,
        autofocus: true,
      }),
      h("button", {}, "Open the dashboard"),
    ),
    (hasToken || outage?.status === 403) && h("p", { class: "bad refusal", role: "alert" }, outage?.message),
  );
}

function sizeText({ nodes, services: all }: Overview): string {
  const services = all.filter(({ isRole }) => !isRole);
  const members = nodes.filter(({ state }) => state !== "left");
  const alive = members.filter(({ state }) => state === "alive").length;
  const up = services.reduce((sum, service) => sum + service.up, 0);
  const wanted = services.reduce((sum, service) => sum + service.wanted, 0);
  const some = (count: number, all: number, noun: string) =>
    count >= all ? countText(count, noun) : `${count} of ${countText(all, noun)}`;
  return `${some(alive, members.length, "node")} and ${some(up, wanted, "instance")} up, ${
    countText(services.length, "service")
  }`;
}

function totals({ total: { callsPerSecond, errorsPerSecond, p50Micros, p99Micros } }: Overview): Shape {
  const figure = (title: string, text: string) => h("div", {}, h("dt", {}, title), h("dd", {}, text));
  return h(
    "dl",
    { id: "totals" },
    figure("calls/s", rateText(callsPerSecond)),
    figure("errors", percentText(callsPerSecond === 0 ? null : errorsPerSecond / callsPerSecond)),
    figure("p50", microsText(p50Micros)),
    figure("p99", microsText(p99Micros)),
  );
}

function findingView({ severity, service, nodes, headline = "has a problem", text, advice }: ClusterFinding): Shape {
  const level = severity === "problem" ? "bad" : "warn";
  const place = nodesText(nodes);
  const subject: Child = service === undefined
    ? ["Node ", h("b", {}, place), ` ${headline}`]
    : [h("a", { href: linkTo(service) }, service), ` ${headline}`, place !== "" && [" on ", h("b", {}, place)]];
  return h(
    "li",
    { key: service ?? place, class: level },
    mark(level),
    h(
      "div",
      {},
      h("span", { class: "headline" }, subject),
      " ",
      text !== "" && h("span", { class: "detail" }, text),
      advice && h("p", { class: "advice" }, advice.split("`").map((part, at) => at % 2 ? h("code", {}, part) : part)),
    ),
  );
}
