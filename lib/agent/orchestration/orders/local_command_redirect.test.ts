import { describe, expect, test } from "bun:test";
import { CellError } from "../../../base/mod.ts";
import { rejection } from "../../../base/testing/mod.ts";
import type { CatalogInstance } from "../../../service/agent_api/mod.ts";
import { LocalCommandRedirect, type LocalCommandRedirectOptions } from "./local_command_redirect.ts";

/** Looks up a service that the records of this node show as stopped. `others` is the search on the other nodes. */
function lookupStopped(isListening: boolean, others: () => Promise<CatalogInstance[]>): Promise<CatalogInstance[]> {
  const view = { isListening };
  const options = {
    others: { lookup: others },
    failover: { untilRunning: () => Promise.resolve() },
    fleet: { view, loaded: () => Promise.resolve({ view }), plan: () => ({ size: { isStopped: true } }) },
    isHere: () => false,
  };
  return new LocalCommandRedirect(options as unknown as LocalCommandRedirectOptions).lookup("hello");
}

describe.each([
  ["finds nothing", () => Promise.resolve([])],
  ["fails", () => Promise.reject(new CellError("FAILED_PRECONDITION", "cell restart hello --on attic"))],
])("a stopped service, if the search on other nodes %s,", (_, others) => {
  const message = "hello is stopped: cell restart hello starts it again";

  test("is a final error", async () => {
    expect(await rejection(lookupStopped(false, others)))
      .toMatchObject({ code: "FAILED_PRECONDITION", message, retryable: false });
  });

  test("is retried while this node has not heard from the others since its start", async () => {
    expect(await rejection(lookupStopped(true, others)))
      .toMatchObject({ code: "UNAVAILABLE", message, retryable: true, data: { started: false } });
  });
});

describe.each(["lookup", "activate"] as const)("%s of a service whose node seems to be gone", (method) => {
  test.each([
    ["a failover that is given up", () => Promise.reject(new CellError("FAILED_PRECONDITION", "gone"))],
    ["an absent owner", () => Promise.resolve()],
  ])("reports %s only if this agent is not restarting", async (_, untilRunning) => {
    const view = { absenceOf: () => ({ isAway: true, message: "gone" }) };
    const others = { lookup: () => Promise.resolve([]), assertRunning: (): void => {} };
    const options = {
      others,
      failover: { untilRunning, isAway: () => true },
      fleet: { view, until: () => Promise.resolve(), loaded: () => Promise.resolve(), plan: () => undefined },
      isHere: () => false,
    };
    const redirect = new LocalCommandRedirect(options as unknown as LocalCommandRedirectOptions);
    await expect(redirect[method]("hello")).rejects.toThrow("gone");
    others.assertRunning = () => {
      throw new CellError("UNAVAILABLE", "restarting", { retryable: true });
    };
    await expect(redirect[method]("hello")).rejects.toThrow("restarting");
  });
});

test("an instance is found although the records of this node show its service as stopped", async () => {
  const instances = [{ service: "hello" } as CatalogInstance];
  expect(await lookupStopped(true, () => Promise.resolve(instances))).toEqual(instances);
});

test.each([
  [{ lacksLease: true, isStopped: false }, true],
  [{ lacksLease: true, isStopped: true }, false],
  [{ lacksLease: false, isStopped: false }, false],
])("a failed activation with %j is retried: %p", async ({ lacksLease, isStopped }, retryable) => {
  const options = {
    node: { activate: () => Promise.reject(new CellError("FAILED_PRECONDITION", "hello: could not be started")) },
    failover: { untilRunning: () => Promise.resolve(), isAway: () => false },
    fleet: { until: () => Promise.resolve(), plan: () => ({ size: { isStopped } }) },
    lacksLease: () => lacksLease,
  };
  const redirect = new LocalCommandRedirect(options as unknown as LocalCommandRedirectOptions);
  expect(await rejection(redirect.activate("hello"))).toMatchObject({ retryable });
});
