import { expect, test } from "bun:test";
import { CellError } from "../../base/mod.ts";
import { finishSchema, type Schema, type Type } from "../../schema/mod.ts";
import type { DeployRequest } from "../../service/agent_api/mod.ts";
import { type Code, planDeploy, type ReleaseRequest } from "./deploy_plan.ts";
import { settingsAfter } from "../deployed/service_settings.ts";
import type { StoredRelease, StoredService } from "../../state/mod.ts";

const schema = (result: Type): Schema =>
  finishSchema({ name: "hello", methods: { greet: { params: [], result } }, types: {} });
const TEXT = schema({ kind: "string" });
const NUMBER = schema({ kind: "number" });

const code = (letter: string, served: Schema): Code => ({
  sha256: letter.repeat(64),
  species: served.species,
  schema: served,
});
const release = (number: number, of: Code, role: StoredRelease["role"] = "active"): StoredRelease => ({
  number,
  package: of.sha256,
  species: of.species,
  env: {},
  marks: {},
  role,
  parallel: false,
  observeMs: 0,
  createdAt: new Date(0),
});

const OLD = code("a", TEXT);
const REQUEST: DeployRequest = { service: "hello", package: OLD.sha256, mode: "deploy" };

function stored(releases: StoredRelease[], other: Partial<StoredService> = {}): StoredService {
  const settings = settingsAfter(undefined, { ...REQUEST, replicas: 2 });
  return {
    name: "hello",
    ...settings,
    stopped: false,
    createdAt: new Date(0),
    failure: undefined,
    earlier: {},
    releases,
    ...other,
  };
}

const plan = (existing: StoredService | undefined, of: Code, request: Partial<ReleaseRequest> = {}) =>
  planDeploy(
    existing,
    { ...REQUEST, ...request },
    of,
    (sha256) => Promise.resolve(sha256 === OLD.sha256 ? TEXT : NUMBER),
  );

test("a name that is new is created", async () => {
  expect(await plan(undefined, OLD)).toMatchObject({ action: "created", settings: { replicas: 1 } });
});

test("the same code again is no new release: other settings are taken, and the same ones change nothing", async () => {
  const existing = stored([release(1, OLD)]);
  expect(await plan(existing, OLD)).toMatchObject({ action: "unchanged", release: { number: 1 } });
  expect(await plan(existing, OLD, { replicas: 5 }))
    .toMatchObject({ action: "configured", settings: { replicas: 5 }, release: { number: 1 } });
  expect(await plan(stored([release(1, OLD)], { stopped: true }), OLD)).toMatchObject({ action: "configured" });
});

test("a service that was kept goes on with its sealed settings, also when a deploy gives other variables", async () => {
  const existing = stored([{ ...release(1, OLD), marks: { sealed: "ab", kept: { number: 1, id: "cd" } } }]);
  expect((await plan(existing, code("b", TEXT))).marks).toEqual({ sealed: "ab" });
  expect((await plan(existing, OLD, { env: { A: "b" } })).marks).toEqual({ sealed: "ab" });
});

test("another environment is a new release, since it can be as wrong as other code; none means the one that is there", async () => {
  const existing = stored([{ ...release(1, OLD), env: { A: "b" } }]);
  expect(await plan(existing, OLD, { env: { A: "c" } })).toMatchObject({ action: "swapping", env: { A: "c" } });
  expect(await plan(existing, OLD, { env: {} })).toMatchObject({ action: "swapping", env: {} });
  expect(await plan(existing, OLD, { env: { A: "b" } })).toMatchObject({ action: "unchanged" });
  expect(await plan(existing, OLD)).toMatchObject({ action: "unchanged" });
  expect(await plan(existing, code("b", TEXT))).toMatchObject({ action: "swapping", env: { A: "b" } });
});

test("other code is a new release beside what runs", async () => {
  const existing = stored([release(1, OLD)]);
  expect(await plan(existing, code("b", TEXT), { observeMs: 7 }))
    .toMatchObject({ action: "swapping", parallel: false, observeMs: 7, settings: { replicas: 2 } });
  // A candidate that has not proved itself yet is not what callers were compiled against.
  const deploying = stored([release(1, OLD), release(2, code("b", NUMBER), "candidate")]);
  expect(await plan(deploying, code("c", TEXT))).toMatchObject({ action: "swapping" });
  expect(await plan(deploying, code("b", NUMBER))).toMatchObject({ action: "unchanged", release: { number: 2 } });
});

test("a schema that breaks callers is refused with what it changes, unless both are kept or it is forced", async () => {
  const existing = stored([release(1, OLD)]);
  const broken = code("b", NUMBER);
  const refused = await plan(existing, broken).catch((error: unknown) => error) as CellError;
  expect(refused).toBeInstanceOf(CellError);
  expect(refused.code).toBe("FAILED_PRECONDITION");
  for (const part of ["--parallel", "--force", "release 1 of hello"]) expect(refused.message).toContain(part);
  expect(refused.data).toMatchObject({ changes: [{ compatible: false, path: expect.stringContaining("greet") }] });
  expect(await plan(existing, broken, { parallel: true })).toMatchObject({ action: "swapping", parallel: true });
  expect(await plan(existing, broken, { force: true })).toMatchObject({ action: "swapping", parallel: false });
});

const MORE = finishSchema({
  name: "hello",
  methods: { greet: { params: [], result: { kind: "string" } }, bye: { params: [], result: { kind: "string" } } },
  types: {},
});

test("what only adds is no break", async () => {
  expect(await plan(stored([release(1, OLD)]), code("b", MORE))).toMatchObject({ action: "swapping" });
});

test("beside another species, a release continues its own: its code, its environment and its callers", async () => {
  const first = { ...release(1, OLD), env: { A: "1" } };
  const second = {
    ...release(2, code("b", NUMBER)),
    env: { A: "2" },
  };
  const both = stored([first, second]);
  expect(await plan(both, OLD)).toMatchObject({ action: "unchanged", release: { number: 1 } });
  expect(await plan(both, code("c", TEXT))).toMatchObject({ action: "swapping", parallel: false, env: { A: "1" } });
  expect(await plan(both, code("c", NUMBER))).toMatchObject({ action: "swapping", parallel: false, env: { A: "2" } });
  const coming = stored([first, { ...second, role: "candidate", parallel: true }]);
  expect(await plan(coming, OLD)).toMatchObject({ action: "unchanged", release: { number: 1 } });
});

test("a release of a new species is refused when it breaks the callers of any that runs", async () => {
  const more = code("c", MORE);
  for (const releases of [[OLD, code("b", NUMBER)], [code("b", NUMBER), OLD]]) {
    const both = stored(releases.map((of, index) => release(index + 1, of)));
    const broken = releases.indexOf(OLD) === 0 ? 2 : 1;
    const refused = await plan(both, more).catch((error: unknown) => error) as CellError;
    expect(refused.message).toContain(`replacing release ${broken} of hello: 1 change breaks its callers`);
    expect(refused.message).toContain("all 2 releases nevertheless with --force");
    expect(refused.data).toMatchObject({ release: broken });
    expect(await plan(both, more, { force: true })).toMatchObject({ action: "swapping" });
  }
});

test("two releases of one species are not kept in parallel: callers could not choose", async () => {
  await expect(plan(stored([release(1, OLD)]), code("b", TEXT), { parallel: true })).rejects.toThrow("same species");
});

test("a canary's share is stored with its release, and neither makes nor marks the next one", async () => {
  const next = code("b", TEXT);
  const existing = stored([{ ...release(1, OLD), env: { A: "b" } }]);
  const { env, marks } = await plan(existing, next, { canary: 0.05 });
  expect(marks).toEqual({ canary: { share: 0.05, replaces: [1] } });
  const promoted = stored([{ ...release(2, next), env, marks }]);
  expect((await plan(promoted, next)).action).toBe("unchanged");
  expect((await planDeploy(promoted, REQUEST, OLD, () => Promise.resolve(TEXT))).marks).toEqual({});
});

test("a canary is refused where it cannot run beside the release before, or has no share", async () => {
  const existing = stored([release(1, OLD)]);
  const refused = (of: Code, request: Partial<ReleaseRequest>) => expect(plan(existing, of, request)).rejects;
  await refused(code("b", NUMBER), { canary: 0.1, parallel: true }).toThrow("each species keeps its own callers");
  await refused({ ...code("b", TEXT), swap: "after" }, { canary: 0.1 }).toThrow('swap = "after"');
  await refused(code("b", TEXT), { canary: NaN }).toThrow("expected a share above 0");
});

test("a release of the same species is refused if its parameters have changed places, but not if they are renamed", async () => {
  const taking = (...names: string[]): Schema => {
    const params = names.map((name) => ({ name, type: { kind: "string" } as const }));
    return finishSchema({ name: "hello", methods: { pay: { params, result: { kind: "string" } } }, types: {} });
  };
  const running = code("a", taking("payer", "payee"));
  const planned = (served: Schema) =>
    planDeploy(stored([release(1, running)]), REQUEST, code("b", served), () => Promise.resolve(running.schema));
  await expect(planned(taking("payee", "payer"))).rejects.toThrow("2 changes break its callers. Keep the order");
  expect((await planned(taking("source", "target"))).action).toBe("swapping");
});
