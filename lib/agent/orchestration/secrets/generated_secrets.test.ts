import { expect, test } from "bun:test";
import { rmSync } from "node:fs";
import { dirname } from "node:path";
import { buildPackage } from "../../../package/mod.ts";
import { asLimitedPerson, TestHome } from "../../../service/testing/mod.ts";
import type { ReleaseCode } from "../../../state/mod.ts";
import { FORMAT_8_CONDITION, machineLabels } from "../../../base/mod.ts";
import { FleetArtifacts } from "../orders/fleet_artifacts.ts";
import { workerVariables } from "../orders/worker_variables.ts";
import { BackedUpSecrets } from "./backed_up_secrets.ts";
import { GeneratedSecretsService } from "./generated_secrets_service.ts";

/** Returns a release of a service with a backup, in an application with these generated secrets. */
async function database(place: TestHome, generatedSecrets: string[], backup = "backup"): Promise<ReleaseCode> {
  const folder = dirname(place.write(`${backup}/empty`, ""));
  const file = place.write("db/cell.toml", `[cell]\ncommand = ["true"]\n[cell.data]\nbackup = "${folder}"`);
  const { sha256 } = await buildPackage(dirname(file), { app: { name: "shop", prefixed: [], generatedSecrets } });
  return { package: sha256, env: {}, marks: { sealed: "db" } } as ReleaseCode;
}

test("a service does not get the key of a backup that has its application's generated secrets", async () => {
  await using place = new TestHome();
  const sources = {
    open: () => ({ CELL_BACKUP_KEY: "key", OWN: "1" }),
    fenceOf: () => undefined,
    packagesOf: () => ["0".repeat(64)],
  };
  const earlier = await database(place, []);
  const later = await database(place, ["SESSION"]);
  expect(workerVariables("db", later, sources)).toEqual({ OWN: "1" });
  expect(workerVariables("db", earlier, sources)).toEqual(sources.open());
  const afterRollback = { ...sources, packagesOf: () => [earlier.package, later.package] };
  expect(workerVariables("db", earlier, afterRollback)).toEqual({ OWN: "1" });
});

test("the key stays withheld when no remembered release has generated secrets", async () => {
  await using place = new TestHome();
  const plain = await database(place, []);
  const generating = await database(place, ["SESSION"]);
  const self = { id: "ann", name: "ann", labels: machineLabels("linux-x64-glibc", []), isLive: true };
  const nodes = (): object[] => [{ ...self, ...artifacts.self }];
  const packages: string[] = [];
  const artifacts = new FleetArtifacts(
    Object({
      self: () => self,
      nodes,
      releases: () => packages.map((sha256) => ({ service: "db", package: sha256 })),
      packagesOf: () => [],
      current: () => before,
      log() {},
    }),
  );
  const { settings } = artifacts.manager;
  const sources = { open: settings.open.bind(settings), fenceOf: () => undefined, packagesOf: () => [] };
  let before = { service: "db", package: "", settings: undefined as string | undefined, where: [FORMAT_8_CONDITION] };
  const variablesAfter = async (code: ReleaseCode, name: string, value: string | undefined): Promise<object> => {
    const next = { ...before, package: code.package };
    before = { ...next, ...await artifacts.change(next, { before, secrets: [{ name, value }] }) };
    return workerVariables("db", { ...code, marks: { sealed: before.settings! } }, sources);
  };
  expect(await variablesAfter(plain, "CELL_BACKUP_KEY", "key")).toEqual({ CELL_BACKUP_KEY: "key" });
  expect(await variablesAfter(generating, "OWN", "1")).toEqual({ OWN: "1" });
  expect(await variablesAfter(plain, "OWN", "2")).toEqual({ OWN: "2" });
  expect(await variablesAfter(plain, "CELL_BACKUP_KEY", "other")).toEqual({ OWN: "2" });
  expect((await settings.secretsOf("db", before)).map(({ name }) => name)).toEqual(["CELL_BACKUP_KEY", "OWN"]);

  // The mark goes with the key, and then only the backup knows of its secrets.
  const keyAgain = async (code: ReleaseCode): Promise<object> => {
    await variablesAfter(code, "CELL_BACKUP_KEY", undefined);
    return await variablesAfter(code, "CELL_BACKUP_KEY", "key");
  };
  const note = place.write("backup/secrets/1-00000000", "");
  expect(await keyAgain(plain)).toEqual({ OWN: "2" });
  expect(await keyAgain(await database(place, [], "fresh"))).toHaveProperty("CELL_BACKUP_KEY");
  expect(await variablesAfter(plain, "OWN", "2")).toEqual({ OWN: "2" });
  await settings.setWaiting("db", [{ name: "CELL_BACKUP_KEY", value: "key" }]);
  const first = await artifacts.change(before, { before: undefined });
  expect(workerVariables("db", { ...plain, marks: { sealed: first.settings! } }, sources)).toEqual({});

  // The backup's folder may exist only on another node.
  rmSync(dirname(dirname(note)), { recursive: true });
  expect(await keyAgain(plain)).toHaveProperty("CELL_BACKUP_KEY");
  packages.push(generating.package);
  expect(await keyAgain(plain)).toEqual({ OWN: "2" });
});

test("a withheld key is withheld from other services too, and a warning names the workers that have it", async () => {
  await using place = new TestHome();
  const plain = await database(place, [], "other");
  const generating = await database(place, ["SESSION"]);
  const self = { id: "ann", name: "ann", labels: machineLabels("linux-x64-glibc", []), isLive: true };
  const releases: Parameters<FleetArtifacts["change"]>[0][] = [];
  const current = (service: string) => releases.findLast((one) => one.service === service);
  const nodes = (): object[] => [{ ...self, ...artifacts.self }];
  const artifacts = new FleetArtifacts(
    Object({ self: () => self, nodes, releases: () => releases, packagesOf: () => [], current, log() {} }),
  );
  const set = async (service: string, code: ReleaseCode, value: string | undefined, name = "CELL_BACKUP_KEY") => {
    const next = { service, package: code.package, settings: undefined, where: [] };
    const { settings, warnings } = await artifacts.change(next, {
      before: current(service),
      secrets: [{ name, value }],
    });
    releases.push({ ...next, settings });
    return [await artifacts.manager.settings.withholdsKey(current(service)!), ...warnings];
  };
  expect(await set("early", plain, "key")).toEqual([false]);
  expect(await set("db", generating, "key")).toEqual([true, expect.stringContaining("CELL_BACKUP_KEY of early")]);
  const lost: string = expect.stringContaining("does not get CELL_BACKUP_KEY");
  expect(await set("early", plain, "1", "OWN")).toEqual([true, lost]);
  expect(await set("early", plain, "2", "OWN")).toEqual([true]);
  await set("db", plain, undefined);
  expect(await set("db", plain, "key")).toEqual([true, lost]);
  expect(await set("late", plain, "key\n")).toEqual([true, lost]);
  expect(await set("apart", plain, "another")).toEqual([false]);
  expect(await set("db", generating, "key", "ALIAS")).toEqual([true, expect.stringContaining("ALIAS of db")]);

  // Another service has the key under another name, after or before it is withheld.
  await set("db", generating, undefined, "ALIAS");
  await set("db", generating, "own");
  expect(await set("web", plain, "own\n", "TOKEN")).toEqual([false, expect.stringMatching(/^db: .*TOKEN of web/)]);
  expect(await set("web", plain, "another", "TOKEN")).toEqual([false]);
  expect(await set("web", plain, "next", "TOKEN")).toEqual([false]);
  expect(await set("db", generating, "next")).toEqual([true, expect.stringContaining("TOKEN of web")]);
});

test("a backup names the generated secrets that its node cannot read", async () => {
  await using place = new TestHome();
  const deployed = new Map([["db", { releases: [await database(place, ["PASSWORD", "SESSION"])] }]]);
  const fleet = {
    view: { apps: () => ({ members: () => [{ app: "shop", service: "web", isKept: true }] }) },
    current: (service: string) => ({ service }),
  };
  const valuesOf = async ({ service }: { service: string }): Promise<Map<string, string | undefined>> =>
    new Map(Object.entries(service === "db" ? { PASSWORD: "1" } : { PASSWORD: undefined, SESSION: undefined }));
  const parts = { fleet, artifacts: { manager: { settings: { valuesOf } } } };
  const secrets = new BackedUpSecrets("db", Object({ supervisor: { deployed } }), Object(parts), () => {});
  expect(Object.fromEntries(await secrets.current())).toEqual({ PASSWORD: "1" });
  expect(secrets.unreadable).toEqual(["SESSION"]);
});

test("the agent asks the endpoint of a backup for an admin, and not for a limited person", async () => {
  let requests = 0;
  await using storage = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    fetch: () => (requests++, new Response("<Error><Code>AccessDenied</Code></Error>", { status: 403 })),
  });
  const local = { supervisor: { deployed: new Map() }, store: { service() {} } };
  const fleet = { isKept: () => true, current: () => ({}) };
  const parts = { fleet, artifacts: { manager: { settings: { valuesOf: () => new Map() } } } };
  const secrets = new GeneratedSecretsService(Object(local), Object(parts), Object({}));
  const env = { S3_ENDPOINT: storage.url.origin, S3_ACCESS_KEY_ID: "id", S3_SECRET_ACCESS_KEY: "key" };
  const find = async (): Promise<string | undefined> =>
    (await secrets.findSecrets([{ service: "db", names: [], env, backup: "s3://bucket/db" }])).backups[0]?.problem;
  expect([await asLimitedPerson("db", find), requests]).toEqual([expect.stringContaining("only an admin"), 0]);
  expect(await find()).toContain("AccessDenied");
});
