import { expect, test } from "bun:test";
import type { NamedRelease } from "../../service/agent_api/mod.ts";
import { finishSchema, type Schema } from "../../schema/mod.ts";
import type { PublishedRelease, ReleaseDependency } from "../core/mod.ts";
import type { DeployedCaller } from "./deployed_callers.ts";
import { type PlanInput, planInstall } from "./install_plan.ts";
import { stagesOf } from "./install_stages.ts";

const schemas = new Map<string, Schema>();

/** `methods` has a letter for each method, so "ab" accepts the callers of "a". */
function release(author: string, service: string, number: number, methods = "a", calls: string[] = []) {
  const method = { params: [], result: { kind: "undefined" } } as const;
  const schema = finishSchema({
    name: service,
    methods: Object.fromEntries([...methods].map((name) => [name, { ...method, params: [] }])),
    types: {},
  });
  const sha256 = `${author}/${service}/${number}`;
  schemas.set(sha256, schema);
  const dependencies = calls.map((call): ReleaseDependency => {
    const [authority = "", service = ""] = call.split("/");
    return { name: service, authority, service, mirrors: [] };
  });
  const place = { kind: "release", number, previous: null, time: "", cell: "", withdrawal: undefined } as const;
  return {
    ...place,
    authority: author,
    service,
    release: number,
    package: sha256,
    species: schema.species,
    dependencies,
  };
}

function installed(
  { authority, service, release, package: sha256, species }: PublishedRelease,
  name = service,
): NamedRelease {
  const aliases = name === service ? {} : { [service]: name };
  return { name, package: sha256, species, origin: { authority, service, release, aliases } };
}

type Given = Partial<PlanInput> & { as?: string };

/** The first release is the root. */
function stepsOf(releases: PublishedRelease[], given: Given) {
  return planInstall({
    roots: [{ name: given.as ?? releases[0]!.service, release: releases[0]! }],
    releases,
    present: [],
    isProvided: () => false,
    isStanding: () => true,
    callers: [],
    releasesOf: () => [],
    schemaOf: (sha256) => schemas.get(sha256),
    ...given,
  });
}

/** The names in each stage. */
function stages(releases: PublishedRelease[], given: Given = {}): string[] {
  return stagesOf(stepsOf(releases, given)).map((stage) => stage.map(({ name }) => name).join(" "));
}

/** One line for each step. */
function plan(releases: PublishedRelease[], given: Given = {}): string[] {
  return stepsOf(releases, given).map(({ name, release, request, successor }) => {
    const aliases = Object.entries(request?.origin.aliases ?? {}).map(([from, to]) => ` ${from}=${to}`).join("");
    const action = request ? request.parallel ? "beside" : "install" : successor ? `keep ${successor}` : "there";
    return `${name} ${release.release}: ${action}${aliases}`;
  });
}

test("a release that is there is left alone", () => {
  const ledger = release("alice", "ledger", 1);
  expect(plan([ledger], { present: [installed(ledger)] })).toEqual(["ledger 1: there"]);
});

test.each([
  ["the same species", "a", "install", "keep 2"],
  ["a species that accepts the old callers", "ab", "install", "keep 2"],
  ["a species that breaks them", "b", "beside", "beside"],
])("a later release of %s meets an earlier one", (_, methods, upward, downward) => {
  const first = release("alice", "ledger", 1);
  const second = release("alice", "ledger", 2, methods);
  expect(plan([second], { present: [installed(first)] })).toEqual([`ledger 2: ${upward}`]);
  expect(plan([first], { present: [installed(second)] })).toEqual([`ledger 1: ${downward}`]);
});

test.each([["a", "install"], ["ab", "install"], ["b", "beside"]])(
  "a pinned release meets a later one of %s",
  (methods, action) => {
    const first = release("alice", "ledger", 1);
    const second = release("alice", "ledger", 2, methods);
    expect(plan([first], { present: [installed(second)], pinned: new Set([first.package]) })).toEqual([
      `ledger 1: ${action}`,
    ]);
  },
);

/** A node with the `later` releases, and a lock file with the `earlier` ones. */
function goingBack(earlier: PublishedRelease[], later: PublishedRelease[], callers: DeployedCaller[]): Given {
  return {
    present: later.map((one) => installed(one)),
    pinned: new Set(earlier.map((one) => one.package)),
    releasesOf: ({ service }) => [...earlier, ...later].filter((one) => one.service === service),
    callers,
  };
}

function builtAgainst(caller: PublishedRelease, { authority, service, species }: PublishedRelease): PublishedRelease {
  return { ...caller, dependencies: [{ name: service, authority, service, species, mirrors: [] }] };
}

const rates1 = release("alice", "rates", 1);
const rates2 = release("alice", "rates", 2, "ab");

test("a pinned release runs beside a later one that another service needs", () => {
  const withShop = (rates: PublishedRelease): Given =>
    goingBack([rates1], [rates2, builtAgainst(release("bob", "shop", 1), rates)], []);
  expect(plan([rates1], withShop(rates2))).toEqual(["rates 1: beside"]);
  expect(plan([rates1], withShop(rates1))).toEqual(["rates 1: install"]);
});

test.each<[string, string, Omit<DeployedCaller, "service">]>([
  ["a later method", "beside", { imports: { rates: ["b"] }, species: { rates: rates2.species } }],
  ["a later method without types", "beside", { imports: { rates: ["b"] } }],
  ["all later methods", "beside", { imports: { rates: ["*"] }, species: { rates: rates2.species } }],
  ["the later types in an npm package", "beside", { imports: {}, species: { rates: rates2.species } }],
  ["what its agent cannot tell", "beside", {}],
  ["an unchanged method", "install", { imports: { rates: ["a"] }, species: { rates: rates2.species } }],
  ["all earlier methods", "install", { imports: { rates: ["*"] }, species: { rates: rates1.species } }],
  ["another service", "install", { imports: { ledger: ["b"] } }],
])("a pinned release meets a deployed service that imports %s: %s", (_, action, caller) => {
  expect(plan([rates1], goingBack([rates1], [rates2], [{ service: "shop", ...caller }]))).toEqual([
    `rates 1: ${action}`,
  ]);
});

test("a later release that stays keeps the later releases of its own dependencies", () => {
  const earlier = [builtAgainst(release("alice", "till", 1), rates1), rates1];
  const later = [builtAgainst(release("alice", "till", 2, "ab"), rates2), rates2];
  expect(plan(earlier, goingBack(earlier, later, []))).toEqual(["till 1: install", "rates 1: install"]);
  expect(stepsOf(earlier, goingBack(earlier, later, [{ service: "shop", imports: { till: ["b"] } }]))).toMatchObject([
    { request: { parallel: true }, retained: [{ release: 2, neededBy: ["shop"] }] },
    { request: { parallel: true }, retained: [{ release: 2, neededBy: ["till"] }] },
  ]);
});

test("a withdrawn release gives way to an earlier one", () => {
  const first = release("alice", "ledger", 1);
  const second = release("alice", "ledger", 2, "ab");
  expect(plan([first], { present: [installed(second)], isStanding: () => false })).toEqual(["ledger 1: install"]);
});

test("callers that need two species get both", () => {
  const shop = release("alice", "shop", 1, "a", ["alice/ledger"]);
  expect(plan([shop, release("alice", "ledger", 2, "b"), release("alice", "ledger", 1)]))
    .toEqual(["shop 1: install", "ledger 1: install", "ledger 2: beside"]);
});

test("a renamed service is called by its new name, also by itself and around a cycle", () => {
  const cycle = [release("bob", "shop", 1, "a", ["bob/ledger"]), release("bob", "ledger", 1, "a", ["bob/shop"])];
  expect(plan(cycle, { as: "bob-shop" })).toEqual([
    "bob-shop 1: install shop=bob-shop",
    "ledger 1: install shop=bob-shop",
  ]);
});

test("a dependency is found under the name that it was installed with", () => {
  const shop = release("bob", "shop", 1, "a", ["bob/ledger"]);
  const ledger = release("bob", "ledger", 1);
  const present = [installed(release("alice", "ledger", 1)), installed(ledger, "bob-ledger")];
  expect(plan([shop, ledger], { present })).toEqual(["shop 1: install ledger=bob-ledger", "bob-ledger 1: there"]);
});

test("two authors' services that need one name are refused with the way out", () => {
  const releases = [
    release("alice", "shop", 1, "a", ["alice/ledger", "bob/tax"]),
    release("alice", "ledger", 1),
    release("bob", "tax", 1, "a", ["bob/ledger"]),
    release("bob", "ledger", 1),
  ];
  expect(() => plan(releases)).toThrow("cell registry install bob/ledger --as NAME");
});

test("a name that the caller provides is not installed", () => {
  const cycle = [release("bob", "ledger", 1, "a", ["bob/shop"]), release("bob", "shop", 1, "a", ["bob/ledger"])];
  expect(plan(cycle, { isProvided: (name) => name === "shop" })).toEqual(["ledger 1: install"]);
});

test("a service comes after its dependencies, also behind one that does not change", () => {
  const shop = release("alice", "shop", 1, "a", ["alice/mail", "alice/tax"]);
  const tax = release("alice", "tax", 1, "a", ["alice/ledger"]);
  const releases = [shop, release("alice", "mail", 1), tax, release("alice", "ledger", 1)];
  expect(stages(releases)).toEqual(["mail ledger", "tax", "shop"]);
  expect(stages(releases, { present: [installed(tax)] })).toEqual(["mail ledger", "shop"]);
});

test("the services of a cycle share a stage, and so do the species of one name", () => {
  expect(stages([
    release("bob", "front", 1, "a", ["bob/shop"]),
    release("bob", "shop", 1, "a", ["bob/tax"]),
    release("bob", "tax", 1, "a", ["bob/shop", "bob/ledger"]),
    release("bob", "ledger", 1),
    release("bob", "ledger", 2, "b"),
  ])).toEqual(["ledger ledger", "shop tax", "front"]);
});

test("a release that replaces one whose callers it breaks shares the stage of its callers", () => {
  const releases = [release("alice", "shop", 1, "a", ["alice/ledger"]), release("alice", "ledger", 1)];
  const present = [installed(release("alice", "ledger", 2, "ab"))];
  expect(stages(releases, { present, pinned: new Set([releases[1]!.package]) })).toEqual(["ledger shop"]);
  expect(stages(releases, { present, isStanding: () => false })).toEqual(["ledger shop"]);
});
