import { expect, test } from "bun:test";
import { requestOf, sizeOf } from "./request.ts";

const BUILT = { service: "web", sha256: "ab", config: {} };
const BARE = { service: "web", package: "ab", mode: "deploy" } as const;

test("a bare file resets no setting, and a cell.toml resets the scaling rules", () => {
  expect(requestOf({ mode: "deploy" }, BUILT, {})).toStrictEqual(BARE);
  expect(sizeOf({})).toStrictEqual({});
  expect(requestOf({ mode: "deploy" }, { ...BUILT, hasConfig: true }, {})).toStrictEqual({ ...BARE, scaling: {} });
});

test("an application resets the placement, and keeps the variables and the counts", () => {
  expect(requestOf({ mode: "deploy", isInApp: true }, BUILT, {})).toStrictEqual(BARE);
  expect(sizeOf({}, {}, true)).toStrictEqual({ spread: "node", where: [] });
});

test("options override cell.toml, also with zero and never", () => {
  const built = { ...BUILT, config: { minReplicas: 2, env: { A: "1", B: "1" } } };
  expect(requestOf({ mode: "deploy" }, built, { minReplicas: 0, observe: 0, variables: { B: "2" } }))
    .toStrictEqual({ ...BARE, minReplicas: 0, observeMs: 0, env: { A: "1", B: "2" } });
  expect(sizeOf({ instances: 2, replaceAfterMs: Infinity }, { keep: 3 })).toStrictEqual({
    replicas: 2,
    replaceAfterMs: null,
  });
});
