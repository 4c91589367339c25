import { afterEach, beforeEach, expect, jest, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SECOND } from "../../base/mod.ts";
import type { GatewayUpdate } from "../../service/agent_api/mod.ts";
import type { PortHandlers } from "../port/mod.ts";
import { CALLS_MAX, SiteDirectory } from "../proxy/mod.ts";
import { PublicRequests } from "./public_requests.ts";

const homeBefore = process.env["CELL_HOME"];
let stopping: AbortController;

beforeEach(() => {
  process.env["CELL_HOME"] = mkdtempSync(join(tmpdir(), "cell-test-"));
  stopping = new AbortController();
  jest.useFakeTimers();
});

afterEach(() => {
  jest.advanceTimersByTime(SECOND);
  stopping.abort();
  jest.useRealTimers();
  rmSync(process.env["CELL_HOME"]!, { recursive: true });
  if (homeBefore === undefined) delete process.env["CELL_HOME"];
  else process.env["CELL_HOME"] = homeBefore;
});

/** The plain listener of a gateway that has heard `state` from its agent. */
function listenerWith(state: GatewayUpdate): PortHandlers {
  const gateway = {
    name: "gateway",
    settings: { publicRate: 1 },
    stopping: stopping.signal,
    requests: { onAnswer() {} },
    gateAt() {},
  };
  const proxy = {
    headOf: () => ({ method: "GET", address: "192.0.2.1" }),
    finish: (_: Request, response: Response) => response,
  };
  const serving = { sites: new SiteDirectory({ state, confirm() {} } as never), proxy, handlerFor() {} };
  return new PublicRequests(gateway as never, serving as never, {
    isPlain: () => false,
    challengeAnswer: (token) => Promise.resolve(token === "valid" ? "answer" : undefined),
  }).http;
}

test("a gateway that has not heard of the sites yet answers 503, not 404", async () => {
  const response = await listenerWith({}).fetch(
    new Request("http://a.example/"),
    { pendingRequests: 1, timeout() {} } as never,
  );
  expect([response?.status, response?.headers.has("Retry-After")]).toEqual([503, true]);
});

test("no limit holds up a valid challenge", async () => {
  const http = listenerWith({ sites: [] });
  const statusOf = async (token: string, pendingRequests = 1): Promise<number | undefined> => {
    const request = new Request(`http://a.example/.well-known/acme-challenge/${token}`);
    return (await http.fetch(request, { pendingRequests, timeout() {} } as never))?.status;
  };
  for (let count = 0; count < 100; count++) expect(await statusOf("other")).toBe(404);
  expect([await statusOf("other"), await statusOf("valid")]).toEqual([429, 200]);
  expect([await statusOf("other", CALLS_MAX + 1), await statusOf("valid", CALLS_MAX + 1)]).toEqual([503, 200]);
});
