/** Reads the labels of caddy-docker-proxy, whose names are the nested directives of a Caddyfile. */
import type { Service } from "./service.ts";
import { labelsOf, portNumber } from "./short_syntax.ts";
import type { Proxied, ProxyStep, SiteSign } from "./proxied.ts";

/** The kinds of directives. The first matching row counts, and any other directive may be a guard. */
const STEP_KINDS: readonly [directives: RegExp, kind: ProxyStep["kind"]][] = [
  [/^basic_?auth\b/, "password"],
  [/^@.*\b(?:remote|client)_ip\b/, "addresses"],
  [/^forward_auth\b/, "login"],
  [/^tls\.client_auth\b/, "unknown"],
  [/^(?:uri|rewrite)\b/, "path"],
  [/^(?:@|(?:reverse_proxy|encode|header|request_header|request_body|log|tls|redir)\b)/, "other"],
];
/** Matches the directives that only group others, and the numbers that order directives. */
const GROUPING = /^(?:(?:handle|handle_path|route)(?:\.|$))+/;
const ORDER = /(?<=^|\.)\d+_|_\d+(?=\.|$)/g;
/** Matches the service itself as the target of `reverse_proxy`, with the scheme and the port. */
const UPSTREAMS = /\{\{\s*upstreams(?:\s+"?([a-z]\w*)"?)?(?:\s+(\d+))?\s*\}\}/;

/** Returns the sites in a service's labels. */
export function caddySigns({ entry, key: service }: Service): Proxied {
  const labels = labelsOf(entry);
  const signs: SiteSign[] = [];
  const steps: ProxyStep[] = [];
  for (const [key, label] of labels) {
    const [, block, nested] = /^(caddy(?:_\d+)?)\.(.+)/.exec(key) ?? [];
    if (block === undefined || nested === undefined) continue;
    const { at } = label;
    const directives = nested.replace(ORDER, "");
    const directive = directives.replace(GROUPING, "");
    if (directives.startsWith("handle_path")) steps.push({ at, name: "handle_path", kind: "path" });
    if (directive === "") continue;
    if (directive !== "reverse_proxy") {
      // Only a matcher's value is read, because that of a login has a password's hash.
      const line = directive.startsWith("@") ? `${directive} ${label.text()}` : directive;
      const kind = STEP_KINDS.find(([pattern]) => pattern.test(line))?.[1] ?? "unknown";
      steps.push({ at, name: `the directive ${directive.split(".")[0]}`, kind });
      continue;
    }
    const target = label.text() ?? "";
    const byName = new RegExp(`(?:^| |(\\w+)://)${RegExp.escape(service)}:(\\d+)`);
    const [found, scheme, port = scheme === "https" ? "443" : "80"] = UPSTREAMS.exec(target) ?? byName.exec(target) ??
      [];
    if (found === undefined) {
      steps.push({ at, name: "the reverse_proxy to another target", kind: "path" });
      continue;
    }
    if (scheme === "https") steps.push({ at, name: "the scheme https", kind: "https" });
    const group = labels.get(key.slice(0, key.lastIndexOf(".")))?.text() ?? "";
    const addresses = (labels.get(block)?.text() ?? "").split(/[\s,]+/);
    signs.push({
      at,
      port: portNumber(port),
      hosts: addresses.map((address) => address.replace(/^\w+:\/\/|[:/].*/g, "")),
      paths: [target, group].flatMap((text) => /^\/[^\s*]*/.exec(text)?.[0] ?? []),
    });
  }
  return { signs, steps };
}
