import { Database } from "bun:sqlite";
import { expect, spyOn, test } from "bun:test";
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import {
  claimInstance,
  claimName,
  dhtKeyFile,
  eventsFolder,
  home,
  keysDirectory,
  localSecret,
  NUCLEUS,
  ownAuthorFile,
} from "../../host/home/mod.ts";
import { initIdentity, loadIdentity } from "../../net/identity/mod.ts";
import { FullDisk } from "../../package/testing/full_disk.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { ArchiveWriter } from "./archive_writer.ts";
import { DATA } from "./contents/service_data.ts";
import { restoreBackup, writeBackup } from "./mod.ts";
import { contentsOf, fillHome, servicesOf } from "./testing/backup_home.ts";
import { rejection } from "../../base/testing/mod.ts";

/** Goes on in another, empty home of the same test. */
function moveTo(place: TestHome, name: string): void {
  process.env["CELL_HOME"] = join(place.folder, name);
}

test("a new machine gets services, packages, data and settings back, and no keys", async () => {
  await using place = new TestHome();
  fillHome("hello");
  await initIdentity(keysDirectory(), "x", Date.now());
  const script = join(home(), "data/hello/run.sh");
  writeFileSync(script, "#!/bin/sh", { mode: 0o700 });
  utimesSync(script, 1000, 1000);
  const before = contentsOf();
  const file = join(place.folder, "backup");
  const written = await writeBackup(file);
  expect(written).toEqual({ file, bytes: statSync(file).size, services: ["hello"], warnings: [] });
  expect(statSync(file).mode & 0o777).toBe(0o600);
  expect(readdirSync(place.folder).sort()).toEqual(["backup", "home"]);
  expect(contentsOf()).toEqual(before);

  moveTo(place, "second");
  const restored = await restoreBackup(file);
  expect(restored).toMatchObject({ node: "node-of-hello", services: ["hello"], replaced: undefined });
  expect(servicesOf()).toEqual({ deployed: ["hello"], data: ["hello"], node: "node-of-hello" });
  const after = contentsOf();
  for (const path of Object.keys(before).filter((one) => /^(?:data|packages|node)/.test(one))) {
    expect(after[path], path).toBe(before[path]!);
  }
  expect(statSync(join(home(), "data/hello/run.sh"))).toMatchObject({ mode: 0o100700, mtimeMs: 1_000_000 });
  expect(Object.keys(after).filter((path) => path.startsWith("keys"))).toEqual([]);
});

test("a service's files and folders keep their modes", async () => {
  await using place = new TestHome();
  fillHome("hello");
  const modes = { "site/page": 0o644, "site/run": 0o751, "site": 0o555 };
  const at = (path: string): string => join(home(), "data/hello", path);
  mkdirSync(at("site"));
  for (const path of ["site/page", "site/run"]) writeFileSync(at(path), "");
  for (const [path, mode] of Object.entries(modes)) chmodSync(at(path), mode);
  await writeBackup(join(place.folder, "backup"));
  chmodSync(at("site"), 0o700);
  moveTo(place, "second");
  await restoreBackup(join(place.folder, "backup"));
  expect(Object.keys(modes).map((path) => statSync(at(path)).mode & 0o777)).toEqual(Object.values(modes));
  chmodSync(at("site"), 0o700);
});

test("a restore removes the read-only folders of a killed one", async () => {
  await using place = new TestHome();
  fillHome("hello");
  await writeBackup(join(place.folder, "backup"));
  const left = join(home(), ".restoring-killed/new/data/hello/site");
  mkdirSync(join(left, "inner"), { recursive: true });
  chmodSync(left, 0o555);
  await restoreBackup(join(place.folder, "backup"));
  expect(readdirSync(home())).not.toContain(".restoring-killed");
});

test("with its keys a node comes back as who it was; the secret of the machine's processes stays there", async () => {
  await using place = new TestHome();
  fillHome("hello");
  const { node } = await initIdentity(keysDirectory(), "x", Date.now());
  localSecret();
  const file = join(place.folder, "backup");
  await writeBackup(file, { keys: true, data: false });
  moveTo(place, "second");
  await restoreBackup(file);
  expect(loadIdentity(keysDirectory())?.node.nodeId).toBe(node.nodeId);
  expect(readdirSync(keysDirectory())).toEqual(["identity.pem"]);
  expect(existsSync(join(home(), "data"))).toBe(false);
});

test("a backup without keys names the signing keys that it lacks", async () => {
  await using place = new TestHome();
  fillHome("hello");
  await initIdentity(keysDirectory(), "x", Date.now());
  for (const path of [dhtKeyFile(), ownAuthorFile()]) writeFileSync(path, "");
  const file = join(place.folder, "backup");
  expect((await writeBackup(file)).warnings).toEqual(["DHT", "registry"].map((word) => expect.stringContaining(word)));
  expect((await writeBackup(file, { keys: true })).warnings).toEqual([]);
});

test("events are saved with the data, also from the log of their database; damaged ones cost no backup", async () => {
  await using place = new TestHome();
  fillHome("hello");
  mkdirSync(eventsFolder());
  const path = join(eventsFolder(), "events.db");
  {
    using database = new Database(path);
    database.run("PRAGMA journal_mode = WAL; CREATE TABLE events (id); INSERT INTO events VALUES (7)");
    await writeBackup(join(place.folder, "whole"));
    await writeBackup(join(place.folder, "bare"), { data: false });
  }
  writeFileSync(path, "no database");
  const { warnings } = await writeBackup(join(place.folder, "damaged"));
  expect(warnings).toEqual([expect.stringContaining("events/events.db cannot be read")]);
  moveTo(place, "second");
  await restoreBackup(join(place.folder, "bare"));
  expect(existsSync(eventsFolder())).toBe(false);
  for (const name of ["whole", "damaged"]) await restoreBackup(join(place.folder, name));
  using restored = new Database(join(eventsFolder(), "events.db"));
  expect(restored.query("SELECT id FROM events").values()).toEqual([[7]]);
});

/** Gives this home events that wait, and dead letters. */
function keepEvents(waiting: string[], dead: string[] = []): void {
  mkdirSync(eventsFolder(), { recursive: true });
  using database = new Database(join(eventsFolder(), "events.db"));
  for (const [table, ids] of Object.entries({ events: waiting, dead })) {
    database.run(`DROP TABLE IF EXISTS ${table}; CREATE TABLE ${table} (id)`);
    for (const id of ids) database.run(`INSERT INTO ${table} VALUES (?)`, [id]);
  }
}

test("an event that is handled during a backup is in it, or its effect on the data is", async () => {
  await using place = new TestHome();
  fillHome("hello");
  keepEvents(["order"]);
  const entries = DATA.entries.bind(DATA);
  using _handler = spyOn(DATA, "entries").mockImplementation(function* (scratch, warn) {
    yield* entries(scratch, warn);
    writeFileSync(join(home(), "data/hello/order"), "");
    keepEvents([]);
  });
  await writeBackup(join(place.folder, "backup"));
  moveTo(place, "second");
  await restoreBackup(join(place.folder, "backup"));
  using restored = new Database(join(eventsFolder(), "events.db"));
  expect(restored.query("SELECT id FROM events").values()).toEqual([["order"]]);
});

test("a restore counts the events that it sets aside", async () => {
  await using place = new TestHome();
  fillHome("hello");
  const before = join(place.folder, "before");
  const file = join(place.folder, "backup");
  await writeBackup(before);
  keepEvents(["old", "failing"]);
  await writeBackup(file);
  keepEvents(["old", "new"], ["failing", "dead"]);
  expect((await restoreBackup(before)).eventsSetAside).toBe(0);
  expect((await restoreBackup(file)).eventsSetAside).toBe(2);
  writeFileSync(join(eventsFolder(), "events.db"), "no database");
  expect((await restoreBackup(file)).eventsSetAside).toBe(0);
});

test("a restore replaces all of a store, keeps what was there, and leaves other stores alone", async () => {
  await using place = new TestHome();
  fillHome("hello");
  const file = join(place.folder, "backup");
  await writeBackup(file);
  moveTo(place, "second");
  fillHome("other");
  await initIdentity(keysDirectory(), "x", Date.now());
  const before = contentsOf(keysDirectory());
  // A log that was left behind goes with the state that it belongs to.
  writeFileSync(join(home(), "state.db-wal"), "left");
  const { replaced } = await restoreBackup(file);
  expect(servicesOf()).toEqual({ deployed: ["hello"], data: ["hello"], node: "node-of-hello" });
  expect(contentsOf(keysDirectory())).toEqual(before);
  expect(readFileSync(join(replaced!, "state.db-wal"), "utf8")).toBe("left");
  expect(servicesOf(replaced!)).toEqual({ deployed: ["other"], data: ["other"], node: "node-of-other" });
});

test("a backup takes the place of an older one, and of nothing else", async () => {
  await using place = new TestHome();
  fillHome("hello");
  const file = join(place.folder, "backup");
  await writeBackup(file);
  const first = readFileSync(file);
  await writeBackup(file);
  expect(readFileSync(file).equals(first)).toBe(false);
  for (const path of [place.write("letter.txt", "dear"), place.folder, "/dev/null"]) {
    expect(await rejection(writeBackup(path)), path).toMatchObject({ code: "ALREADY_EXISTS" });
  }
  expect((await rejection(writeBackup(join(home(), "data/hello/backup")))).message).toContain("outside of data/");
  expect((await rejection(writeBackup(join(place.folder, "nowhere/backup")))).message).toContain("there is no folder");
  expect(readFileSync(join(place.folder, "letter.txt"), "utf8")).toBe("dear");
});

test("a home whose code is damaged gives no backup, and the one before stays", async () => {
  await using place = new TestHome();
  fillHome("hello");
  const file = join(place.folder, "backup");
  await writeBackup(file);
  const before = readFileSync(file);
  const [sha256 = ""] = readdirSync(join(home(), "packages"));
  const code = join(home(), "packages", sha256, "service.js");
  chmodSync(code, 0o600);
  writeFileSync(code, "damaged");
  expect(await rejection(writeBackup(file))).toMatchObject({
    code: "DATA_LOSS",
    message: expect.stringContaining("service.js"),
  });
  expect(readFileSync(file).equals(before)).toBe(true);
  expect(readdirSync(place.folder).sort()).toEqual(["backup", "home"]);
});

test("a home that is none gives no backup", async () => {
  await using place = new TestHome();
  const error = await rejection(writeBackup(join(place.folder, "backup")));
  expect(error).toMatchObject({ code: "FAILED_PRECONDITION", message: expect.stringContaining("Is CELL_HOME right?") });
  expect(readdirSync(place.folder)).toEqual([]);
});

test("a full disk keeps the backup that it has, and the home", async () => {
  await using place = new TestHome();
  fillHome("hello");
  writeFileSync(join(home(), "data/hello/large"), "x".repeat(300_000));
  const file = join(place.folder, "backup");
  await writeBackup(file);
  using disk = FullDisk.at(join(place.folder, "small"), 256 * 1024);
  if (disk === undefined) return;
  const full = join(place.folder, "small/backup");
  await writeBackup(full, { data: false });
  expect(await rejection(writeBackup(full))).toMatchObject({ code: "RESOURCE_EXHAUSTED" });
  expect(readdirSync(join(place.folder, "small"))).toEqual(["backup"]);
  moveTo(place, "small/home");
  expect(await rejection(restoreBackup(file))).toMatchObject({ code: "RESOURCE_EXHAUSTED" });
  expect(readdirSync(home()).sort()).toEqual(["restore-unfinished", "run"]);
});

/** Changes two tables of a database together, without a pause. */
const WRITER = `
import { Database } from "bun:sqlite";
const [path, mode, locking = "NORMAL"] = process.argv.slice(1);
const database = new Database(path);
database.run("PRAGMA locking_mode = " + locking);
database.run("PRAGMA journal_mode = " + mode);
database.run("PRAGMA wal_autocheckpoint = 20");
database.run("PRAGMA synchronous = OFF");
for (const table of ["a", "b"]) database.run("CREATE TABLE " + table + " (number INTEGER PRIMARY KEY, text TEXT)");
for (let count = 0;; count++) {
  const text = count + "x".repeat(count * 37 % 900);
  database.transaction(() => {
    for (const table of ["a", "b"]) database.run("REPLACE INTO " + table + " VALUES (?, ?)", [count % 500, text]);
  })();
  if (count === 500) console.log("ready");
}`;

const TORN = "SELECT count(*) AS count FROM a LEFT JOIN b USING (number) WHERE a.text IS NOT b.text";

test("without an agent, a folder that changes fails the backup, and one that stands still is saved whole", async () => {
  await using place = new TestHome();
  fillHome("hello");
  const file = join(place.folder, "backup");
  const command = [process.execPath, "-e", WRITER, join(home(), "data/hello/notes.db"), "WAL", "EXCLUSIVE"];
  await using writer = Bun.spawn(command, { stdout: "pipe", stderr: "inherit" });
  await writer.stdout.getReader().read();
  // A busy machine may hold the writer still during one backup.
  let error: Error | undefined;
  while (error === undefined) error = await writeBackup(file).then(() => void rmSync(file), (thrown: Error) => thrown);
  expect(error.message).toMatch(/hello has changed notes.db.* because the agent is down/);
  expect(existsSync(file)).toBe(false);
  writer.kill("SIGKILL");
  await writer.exited;
  await writeBackup(file);
  moveTo(place, "second");
  await restoreBackup(file);
  using copy = new Database(join(home(), "data/hello/notes.db"));
  expect([copy.query("PRAGMA integrity_check").values(), copy.query(TORN).values()]).toEqual([[["ok"]], [[0]]]);
});

test("links come back as links, and their targets are not read", async () => {
  await using place = new TestHome();
  fillHome("hello");
  const target = place.write("elsewhere", "not for hello");
  symlinkSync(target, join(home(), "data/hello/link"));
  const { file } = await writeBackup(join(place.folder, "backup"));
  expect(readFileSync(file, "latin1")).not.toContain("not for hello");
  moveTo(place, "second");
  await restoreBackup(file);
  expect(readlinkSync(join(home(), "data/hello/link"))).toBe(target);
});

test("a service's folder on another disk is saved, and fails the backup while that disk is missing", async () => {
  await using place = new TestHome();
  fillHome("hello");
  const disk = join(place.folder, "disk");
  symlinkSync(disk, join(home(), "data/moved"));
  const file = join(place.folder, "backup");
  expect((await rejection(writeBackup(file))).message).toContain("the disk of moved is not mounted");
  place.write("disk/file", "on the disk");
  await writeBackup(file);
  moveTo(place, "second");
  await restoreBackup(file);
  expect(readFileSync(join(home(), "data/moved/file"), "utf8")).toBe("on the disk");
});

test.skipIf(process.platform !== "linux")("a folder that turns into a link during a backup is left out", async () => {
  await using place = new TestHome();
  fillHome("hello");
  const folder = join(home(), "data/hello/swapped");
  const elsewhere = join(place.folder, "elsewhere");
  for (const path of [folder, elsewhere]) mkdirSync(path);
  writeFileSync(join(elsewhere, "secret"), "not for hello");
  const file = join(place.folder, "backup");
  using writer = new ArchiveWriter(file, { node: "", createdAt: 0 });
  for (const entry of DATA.entries(place.folder, () => {})) {
    if (entry.source === folder) {
      rmSync(folder, { recursive: true });
      symlinkSync(elsewhere, folder);
    }
    writer.add(entry);
  }
  expect(readFileSync(file, "latin1")).not.toContain("not for hello");
});

test("a pipe is not waited for", async () => {
  await using place = new TestHome();
  fillHome("hello");
  expect(Bun.spawnSync(["mkfifo", join(home(), "data/hello/pipe")]).success).toBe(true);
  expect((await writeBackup(join(place.folder, "backup"))).warnings).toEqual([]);
});

test.skipIf(process.platform !== "linux")("a path that a restore might not make again fails the backup", async () => {
  await using place = new TestHome();
  fillHome("hello");
  mkdirSync(join(home(), "data/hello", `${"n".repeat(200)}/`.repeat(17)), { recursive: true });
  expect((await rejection(writeBackup(join(place.folder, "backup")))).message).toContain("is longer than 3072 bytes");
});

// Root reads every file.
test.skipIf(process.getuid!() === 0)("a file that cannot be read fails the backup", async () => {
  await using place = new TestHome();
  fillHome("hello");
  writeFileSync(join(home(), "data/hello/file"), "", { mode: 0 });
  expect((await rejection(writeBackup(join(place.folder, "backup")))).message).toContain("data/hello/file");
});

test.skipIf(process.platform !== "linux")("names that are no UTF-8 come back as they were", async () => {
  await using place = new TestHome();
  fillHome("hello");
  const inData = (...names: string[]) => Buffer.from(join(home(), "data/hello", ...names), "latin1");
  mkdirSync(inData("f\xfcr"));
  writeFileSync(inData("f\xfcr", "m\xfcller.txt"), "dear");
  writeFileSync(inData("\xff"), "", { mode: 0o600 });
  const file = join(place.folder, "backup");
  expect((await writeBackup(file)).warnings).toEqual([]);
  moveTo(place, "second");
  await restoreBackup(file);
  expect(readFileSync(inData("f\xfcr", "m\xfcller.txt"), "utf8")).toBe("dear");
  expect(readdirSync(inData(), { encoding: "latin1" }).sort()).toEqual(["empty", "f\xfcr", "notes.txt", "\xff"]);
});

test("what a service removes during a backup is left out", async () => {
  await using place = new TestHome();
  fillHome("hello");
  for (const name of ["a.txt", "b/c/d.txt", "e/f.txt"]) {
    mkdirSync(dirname(join(home(), "data/hello", name)), { recursive: true });
    writeFileSync(join(home(), "data/hello", name), "x");
  }
  const saved: string[] = [];
  const warnings: string[] = [];
  using writer = new ArchiveWriter(join(place.folder, "backup"), { node: "", createdAt: 0 });
  for (const entry of DATA.entries(place.folder, (problem) => warnings.push(problem))) {
    if (/\/[a-e]/.test(String(entry.path))) rmSync(entry.source, { recursive: true });
    else saved.push(String(entry.path));
    writer.add(entry);
  }
  expect(saved.sort()).toEqual(["data", "data/hello", "data/hello/notes.txt"]);
  expect(warnings).toEqual([]);
});

test("while the agent or a deployed service runs nothing is restored, and what to do is said", async () => {
  await using place = new TestHome();
  fillHome("hello");
  const file = join(place.folder, "backup");
  await writeBackup(file);
  const claims = [
    () => claimName(NUCLEUS),
    () => claimInstance("hello", 1, { species: "1".repeat(16), release: 1 }),
  ];
  for (const take of claims) {
    const claim = await take();
    const before = contentsOf();
    const error = await rejection(restoreBackup(file));
    expect(error).toMatchObject({ code: "FAILED_PRECONDITION", message: expect.stringContaining("cell down") });
    expect(contentsOf()).toEqual(before);
    claim.release();
  }
  await restoreBackup(file);
});
