import { expect, test } from "bun:test";
import { beforeReleaseTurn } from "./before_release_turn.ts";
import { type Attempt, EMPTY_STATUS, type NodeStatus, type Release } from "./record_types.ts";
import type { Report } from "./service_plan.ts";
import { DEFAULT_SIZING, nextSize } from "./service_record_edits.ts";

const OLD: Release = { id: "1", number: 1, package: "a", species: "", settings: undefined, again: 0, createdAtMs: 0 };
const NEW: Release = { ...OLD, id: "2", number: 2, package: "b" };

const attempt = (state: Attempt["state"], hook?: Attempt["hook"]): Partial<NodeStatus> => ({
  attempt: { release: NEW.id, state, reason: "", hook },
});

/** The turns of bob and cat, given the status of ann. */
function turns(
  ofAnn: Partial<NodeStatus>,
  { live = ["ann", "bob", "cat"], release = NEW, isTried = true, isRollback = false } = {},
): string {
  const report = {
    node: { id: "ann" },
    status: { ...EMPTY_STATUS, ...ofAnn },
    isFresh: live.includes("ann"),
  } as Report;
  const plan = {
    trial: isTried ? release : undefined,
    isRollback,
    releases: [release, OLD],
    size: nextSize(undefined, { ...DEFAULT_SIZING, hasBeforeRelease: true }, "size"),
    reports: new Map([["ann", report]]),
    live,
    stranded: [],
  };
  return ["bob", "cat"].map((self) =>
    beforeReleaseTurn(plan, release, { self, local: undefined, silent: new Set() }) ?? "-"
  )
    .join(" ");
}

test("only the first node that is able runs the command", () => {
  expect(turns({})).toBe("awaited awaited");
  expect(turns(attempt("skipped"))).toBe("due awaited");
});

test("a run stays with its node when the order changes, and begins again when the node is lost", () => {
  const running = attempt("starting", "due");
  expect(turns(running, { live: ["bob", "ann", "cat"] })).toBe("awaited awaited");
  expect(turns(running, { live: ["bob", "cat"] })).toBe("due awaited");
});

test("a success counts after its node is lost", () => {
  for (const status of [attempt("starting", "done"), { release: NEW.id, up: 1 }]) {
    expect(turns(status, { live: ["bob", "cat"] })).toBe("done done");
  }
});

test("a rollback, a new replica and a change of secrets run nothing, unless the change replaces a trial", () => {
  const live = ["bob", "cat"];
  expect(turns({}, { live, isTried: false })).toBe("- -");
  expect(turns({}, { live, release: { ...NEW, package: OLD.package, again: 1 } })).toBe("- -");
  expect(turns({}, { live, release: { ...NEW, again: 2 } })).toBe("due awaited");
});

test("a rollback on trial runs nothing", () => {
  expect(turns({}, { live: ["bob", "cat"], release: { ...NEW, again: 1 }, isRollback: true })).toBe("- -");
});
