import { expect, test } from "bun:test";
import { ProxyWarning } from "./proxy_warning.ts";

const BROWSER = "Mozilla/5.0 (X11; Linux x86_64)";

test.each<[string, Record<string, string>, number]>([
  ["a proxy that names its client", { "x-forwarded-for": "192.0.2.1" }, 1],
  ["a browser behind nginx without settings", { "connection": "close", "user-agent": BROWSER }, 1],
  ["a browser", { "connection": "keep-alive", "user-agent": BROWSER }, 0],
  ["a script that closes its connection", { "connection": "close", "user-agent": "Python-urllib/3.11" }, 0],
])("two requests of %s give the expected number of warnings", (_, headers, count) => {
  const lines: string[] = [];
  const warning = new ProxyWarning((line) => void lines.push(line));
  const request = new Request("http://127.0.0.1:8080/", { headers });
  warning.onOpenRequest(request);
  warning.onOpenRequest(request);
  expect([lines.length, warning.warnings.length]).toEqual([count, count]);
});
