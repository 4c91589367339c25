import { expect, test } from "bun:test";
import { chooseOrigin, type Origin, type ServiceFacts } from "./choose_origin.ts";

const DB: ServiceFacts = { service: "db", names: ["KEY"], uses: [], state: "new", filesOn: [] };
const WEB: ServiceFacts = { ...DB, service: "web", uses: ["db"] };
const BACKUP: NonNullable<ServiceFacts["backup"]> = { service: "db", state: "read", names: ["KEY"], problem: "" };
const RUNNING: Partial<ServiceFacts> = { names: [], state: "deployed", filesOn: ["ann"] };

test.each<[string, Origin["kind"], Partial<ServiceFacts>, Partial<ServiceFacts>]>([
  ["no data", "new", {}, {}],
  ["an empty backup", "new", { backup: { ...BACKUP, state: "empty", names: [] } }, {}],
  ["a backup with it", "backup", { backup: BACKUP, filesOn: ["ann"] }, {}],
  ["a backup without it", "refused", { backup: { ...BACKUP, names: [] } }, {}],
  ["a backup on another node", "refused", { ...RUNNING, backup: { ...BACKUP, node: "pi" } }, {}],
  ["an unmounted backup", "refused", { backup: { ...BACKUP, state: "missing", names: [], problem: "gone" } }, {}],
  ["files", "refused", { state: "deployed", filesOn: ["pi"] }, {}],
  ["a new caller of a running database", "new", RUNNING, {}],
  ["a removed caller of a running database", "refused", RUNNING, { state: "removed" }],
  ["a caller of restored files", "refused", { ...RUNNING, state: "new" }, {}],
  ["a new database for a running caller with files", "new", { isTcp: true }, { ...RUNNING, names: ["KEY"] }],
  ["a new worker for a running caller with files", "refused", {}, { ...RUNNING, names: ["KEY"] }],
  ["a new database for restored files", "refused", { isTcp: true }, { filesOn: ["ann"] }],
  ["a restored database for a running caller", "refused", { isTcp: true, filesOn: ["ann"] }, { state: "deployed" }],
  ["a deployment on another node", "refused", { state: "elsewhere" }, {}],
  ["a database shared with production", "refused", { state: "shared" }, {}],
])("with %s, the origin of a secret is: %s", (_, kind, db, web) => {
  expect(chooseOrigin("KEY", undefined, [{ ...DB, ...db }, { ...WEB, ...web }]).kind).toBe(kind);
});

test("a service's value wins over a backup's, and is passed on only if it is unambiguous", () => {
  const kinds = (["same", "different", "empty", "unreadable"] as const).map((value) =>
    chooseOrigin("KEY", { name: "KEY", services: ["db"], value }, [{ ...DB, backup: BACKUP }, WEB]).kind
  );
  expect(kinds).toEqual(["service", "refused", "refused", "refused"]);
});

test("the secret of a removed service comes back only for files that have stayed", () => {
  const left: ServiceFacts = { ...DB, state: "removed", filesOn: ["ann"] };
  expect(chooseOrigin("KEY", undefined, [left], {}).kind).toBe("retained");
  expect(chooseOrigin("KEY", undefined, [left], { node: "pi" }).kind).toBe("refused");
  expect(chooseOrigin("KEY", undefined, [{ ...left, filesOn: [] }], {}).kind).toBe("new");
  expect(chooseOrigin("KEY", undefined, [{ ...left, state: "deployed" }], {}).kind).toBe("refused");
});
