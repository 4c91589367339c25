import { expect, test } from "bun:test";
import { CellError, type Code, unserved, withReason } from "../../base/mod.ts";
import { EMPTY_GRANT } from "../access/mod.ts";
import { errorResponse } from "../http_mapping/mod.ts";
import { nestedError, unstartedError } from "./outage_errors.ts";

test("a visitor gets 503 and no node's name while a method's exactly-one callee has no instance", async () => {
  const message = "notes is kept as exactly-one, and no instance runs: release 2 rolls out; ann is starting";
  const response = errorResponse(nestedError(new CellError("FAILED_PRECONDITION", message), EMPTY_GRANT));
  expect(response.status).toBe(503);
  expect(await response.text()).not.toContain("ann");
});

const PLAIN = { code: "UNAVAILABLE", message: "a service that the method needs is not available", data: undefined };

test.each<Code>(["NOT_FOUND", "FAILED_PRECONDITION", "DEADLINE_EXCEEDED", "UNAUTHENTICATED", "UNAVAILABLE"])(
  "an outage with the code %s is a 503 in any words, and only an observer reads them",
  (code) => {
    const error = unserved(new CellError(code, "ask attic", { data: { tried: ["attic"] } }), "notes");
    expect(nestedError(error, EMPTY_GRANT)).toMatchObject({ ...PLAIN, status: 503 });
    expect(unstartedError(error, "notes", EMPTY_GRANT)).toMatchObject({
      status: 503,
      message: "notes is not available",
    });
    expect(nestedError(error, { ...EMPTY_GRANT, maySee: (name) => name === "notes" }).message).toBe("ask attic");
  },
);

test.each<[Code, string, unknown]>([
  ["NOT_FOUND", "no service named notes is running here. If it was deployed, cell up brings it back.", {}],
  ["NOT_FOUND", "no service named notes is deployed here. No other node of the cluster has it either.", {}],
  ["NOT_FOUND", "notes was removed", {}],
  ["UNAVAILABLE", "notes is deployed on attic, which is away", { reason: "silent nodes" }],
  ["UNAVAILABLE", "notes is starting on attic", {}],
  ["UNAVAILABLE", "connecting to 10.0.0.2:7946: refused", { errno: "ECONNREFUSED" }],
  ["UNAVAILABLE", "the connection to notes was lost: it was closed (node attic)", undefined],
  ["UNAVAILABLE", "the latest writes of notes may not have been copied: attic is unreachable", undefined],
  ["UNAVAILABLE", "no majority: 1 of 3 members answers. Start the others", undefined],
  ["DEADLINE_EXCEEDED", "calling notes.count: no instance within 30s. attic is silent", {}],
  ["FAILED_PRECONDITION", "notes is stopped on node attic: cell restart notes", {}],
  ["FAILED_PRECONDITION", "notes: exited with code 1", { service: "notes", lines: ["secret"] }],
])("an older worker's outage is a plain 503: %s %s", (code, message, data) => {
  expect(nestedError(new CellError(code, message, { data }), EMPTY_GRANT)).toMatchObject(PLAIN);
});

test.each<[Code, string, unknown]>([
  ["NOT_FOUND", "no such order", {}],
  ["NOT_FOUND", "no such order", { reason: "unserved", service: "notes" }],
  ["NOT_FOUND", "no service named haircut is running here.", undefined],
  ["NOT_FOUND", "the cart has no method yet.", undefined],
  ["NOT_FOUND", "item7 was removed", { id: 7 }],
  ["UNAVAILABLE", "connecting to the bank: closed", undefined],
  ["UNAVAILABLE", "sold out", null],
])("an application's own error is unchanged: %s %s %j", (code, message, data) => {
  const error = new CellError(code, message, { data });
  expect(nestedError(error, EMPTY_GRANT)).toBe(error);
});

test("an application's error that quotes an outage keeps its code and data, and loses the details", () => {
  const error = new CellError("ABORTED", "no sale: the connection to pay was lost: (node attic)", { data: { id: 7 } });
  expect(nestedError(error, EMPTY_GRANT))
    .toMatchObject({ code: "ABORTED", message: "no sale: the connection to pay was lost", data: { id: 7 } });
});

test("overload stays 429, without the instances that were tried", () => {
  const data = { started: false, retryAfterMs: 5, tried: ["attic"] };
  const error = unserved(new CellError("RESOURCE_EXHAUSTED", "tried attic", { data }), "notes");
  for (const told of [nestedError(error, EMPTY_GRANT), unstartedError(error, "notes", EMPTY_GRANT)]) {
    expect(told.code).toBe("RESOURCE_EXHAUSTED");
    expect(JSON.stringify([told.message, told.data])).not.toContain("attic");
  }
});

test("a call that runs out of time stays 504, without the instances that were tried", () => {
  const data = { started: false, tried: [{ instance: "attic/notes@1" }] };
  const message = "it was not sent\n  tried attic/notes@1: UNAVAILABLE: busy";
  const error = withReason(new CellError("DEADLINE_EXCEEDED", message, { data }), { kind: "late" });
  for (const told of [nestedError(error, EMPTY_GRANT), unstartedError(error, "notes", EMPTY_GRANT)]) {
    expect([told.code, told.message, told.data]).toEqual(["DEADLINE_EXCEEDED", "it was not sent", { started: false }]);
  }
});
