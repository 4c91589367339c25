import { expect, test } from "bun:test";
import { CellError, type Code, unserved, withReason } from "../../base/mod.ts";
import { EMPTY_GRANT } from "../access/mod.ts";
import { nestedError, unstartedError } from "./outage_errors.ts";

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

test.each([
  "no service named notes is deployed here. attic has not either.",
  "notes is deployed on attic, which is away",
  "connecting to node attic: refused",
  "the latest writes of notes may not have been copied: attic is unreachable",
  "no majority: 1 of 3 members answers. Start attic",
  "calling notes.count: no instance within 30s. attic is silent",
  "notes is stopped on node attic: cell restart notes",
  "notes is exactly-one, and no instance runs: attic is starting",
  "notes is kept as exactly-one, and no instance runs: attic is starting",
  "notes: exited with code 1\nThe last lines of notes@1:\n  attic",
])("a visitor does not read the details that an application has copied from %j", (message) => {
  expect(nestedError(new CellError("ABORTED", `no sale: ${message}`), EMPTY_GRANT).message).not.toContain("attic");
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
