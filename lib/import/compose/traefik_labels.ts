/** Reads the labels of Traefik: `traefik.frontend` of version 1, and `traefik.http` of versions 2 and 3. */
import type { Entry } from "./entry.ts";
import { labelsOf, portNumber } from "./short_syntax.ts";
import type { Proxied, ProxyStep, SiteSign } from "./proxied.ts";

/** The kinds of middlewares by their types. Any other type may be a guard. */
const STEP_KINDS: readonly [types: RegExp, kind: ProxyStep["kind"]][] = [
  [/^(?:auth\.)?(?:basic|digest)/, "password"],
  [/^(?:ip)?(?:white|allow)list/, "addresses"],
  [/^(?:auth\.)?forward/, "login"],
  [/^(?:stripprefix|addprefix|replacepath)/, "path"],
  [/^(?:redirect|headers|compress|retry|buffering|circuitbreaker|errors|contenttype|ratelimit|inflightreq)/, "other"],
];
const RULE = /^traefik\.(?:http\.routers\.[^.]+|(?:[^.]+\.)?frontend)\.rule$/;
const PORT = /^traefik\.(?:http\.services\.[^.]+\.loadbalancer\.server\.|[^.]+\.)?port$/;
const SCHEME = /^traefik\.(?:http\.services\.[^.]+\.loadbalancer\.server\.scheme|(?:[^.]+\.)?protocol)$/;
/** Matches the usual names of the entry points at ports 80 and 443. Another one is often open only to a VPN. */
const PUBLIC_ENTRY = /^(?:web|web-?secure|https?|secure|insecure)$/i;
const ROUTER_KEY = /^traefik\.http\.routers\.([^.]+)\.(.+)/;
/** Matches the labels of version 1 that stand for a middleware. */
const FRONTEND_STEP = /^traefik\.(?:[^.]+\.)?frontend\.(auth\.\w+|whitelist|redirect|headers|ratelimit)/;
/** Matches a matcher of a rule and its arguments, as in ``Host(`a`)`` and `Host:a`. */
const MATCHER = /(\w+)(?:\(((?:`[^`]*`|"[^"]*"|[^)`"])*)\)|:([^;]*))/g;

/** Returns the sites in a service's labels. `root` is the Compose file, in which any service may define a middleware. */
export function traefikSigns(root: Entry, service: Entry): Proxied {
  const labels = traefikLabels(service);
  const enable = labels.get("traefik.enable");
  if (/^(?:false|0)$/i.test(enable?.text() ?? "")) return { signs: [], steps: [] };
  const defined = new Map([...root.get("services").fields().values()].flatMap((one) => [...traefikLabels(one)]));
  const signs: SiteSign[] = [];
  const steps: ProxyStep[] = [];
  for (const [key, label] of labels) {
    const { at } = label;
    const [, router, routerKey] = ROUTER_KEY.exec(key) ?? [];
    const [, frontendStep] = FRONTEND_STEP.exec(key) ?? [];
    // Such a router leads to Traefik's own dashboard.
    if (labels.get(`traefik.http.routers.${router}.service`)?.text()?.endsWith("@internal")) continue;
    if (PORT.test(key)) signs.push({ at, port: portNumber(label.text()) });
    else if (RULE.test(key)) readRule(label, { signs, steps });
    else if (SCHEME.test(key) && /^(?:https|h2c)$/.test(label.text() ?? "")) {
      steps.push({ at, name: `the scheme ${label.text()}`, kind: "https" });
    } else if (routerKey === "entrypoints") steps.push(...entryPointSteps(label));
    else if (frontendStep) steps.push({ at, name: `frontend.${frontendStep}`, kind: kindOf(frontendStep) });
    else if (routerKey === "middlewares") steps.push(...middlewareSteps(label, defined));
    else if (routerKey === "tls.options") steps.push({ at, name: `the TLS options of ${router}`, kind: "unknown" });
  }
  // Without a rule, Traefik makes up a host name for an enabled service.
  const isOnlyEnabled = enable !== undefined && !labels.keys().some((key) => /\.(?:tcp|udp)\.|\.rule$/.test(key));
  return { signs: signs.length === 0 && isOnlyEnabled ? [{ at: enable.at }] : signs, steps };
}

/** Traefik ignores the case of a label's name. */
function traefikLabels(service: Entry): Map<string, Entry> {
  const labels = [...labelsOf(service)].map(([key, label]) => [key.toLowerCase(), label] as const);
  return new Map(labels.filter(([key]) => key.startsWith("traefik.")));
}

function entryPointSteps(label: Entry): ProxyStep[] {
  const names = (label.text() ?? "").split(",").map((name) => name.trim()).filter((name) => name !== "");
  if (names.length === 0 || names.some((name) => PUBLIC_ENTRY.test(name))) return [];
  return [{ at: label.at, name: `the entry point ${names[0]}`, kind: "unknown" }];
}

function kindOf(type: string): ProxyStep["kind"] {
  return STEP_KINDS.find(([types]) => types.test(type))?.[1] ?? "unknown";
}

function readRule(label: Entry, { signs, steps }: Proxied): void {
  const { at } = label;
  const rule = label.text() ?? "";
  const hosts: string[] = [];
  const paths: string[] = [];
  for (const { 1: matcher = "", 2: quoted, 3: plain, index } of rule.matchAll(MATCHER)) {
    const values = (quoted ?? plain ?? "").split(",").map((value) => value.replace(/[`"\s]/g, ""));
    const name = `the rule's ${matcher}`;
    // A negated matcher keeps requests away, such as those for /admin.
    if (/![\s(]*$/.test(rule.slice(0, index))) steps.push({ at, name: `the rule's !${matcher}`, kind: "unknown" });
    else if (/^Host(?:Header)?$/i.test(matcher)) hosts.push(...values);
    else if (/^Path(?:Prefix)?(?:Strip)?$/i.test(matcher)) paths.push(...values);
    else if (/^ClientIP$/i.test(matcher)) steps.push({ at, name, kind: "addresses" });
    else if (!/^HostRegexp$/i.test(matcher)) steps.push({ at, name, kind: "unknown" });
    if (/Strip$/i.test(matcher)) steps.push({ at, name, kind: "path" });
  }
  signs.push({ at, hosts, paths });
}

/** Returns a step for each middleware in a router's list, and for each member of a chain. */
function middlewareSteps(list: Entry, defined: ReadonlyMap<string, Entry>): ProxyStep[] {
  const namesIn = (label: Entry): string[] =>
    (label.text() ?? "").toLowerCase().split(",").map((name) => name.trim().replace(/@(?:docker|swarm)$/, ""));
  const steps: ProxyStep[] = [];
  // The set also ends a chain that contains itself.
  const names = new Set(namesIn(list).filter((name) => name !== ""));
  for (const name of names) {
    const prefix = `traefik.http.middlewares.${name}.`;
    const chain = defined.get(`${prefix}chain.middlewares`);
    const [type = "", { at } = list] = defined.entries().find(([key]) => key.startsWith(prefix)) ?? [];
    if (chain) { for (const member of namesIn(chain)) names.add(member); }
    else {
      const labels = [...defined].filter(([key]) => key.startsWith(prefix));
      // With `ipstrategy`, the list is about the address in a header.
      const isList = labels.length === 1 && /list\.sourcerange$/.test(type);
      const ranges = isList && { ranges: (labels[0]![1].text() ?? "").split(",").map((range) => range.trim()) };
      steps.push({ at, name: `the middleware ${name}`, kind: kindOf(type.slice(prefix.length)), ...ranges });
    }
  }
  return steps;
}
