import { afterAll, beforeAll, expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { PtyCommand } from "../../cmd/testing/pty_command.ts";
import { MINUTE } from "../../lib/base/mod.ts";
import { BINARY, Machine, until } from "../harness/mod.ts";
import { StoreMachine } from "./store_machine.ts";

/** One store of three members for all tests: each has its own keys. */
let machine: StoreMachine;
beforeAll(async () => {
  machine = await StoreMachine.withMembers(3);
});
afterAll(async () => {
  await machine?.[Symbol.asyncDispose]();
});

const kv = (...args: string[]) => machine.cell(["kv", ...args]);
const lock = (...args: string[]) => machine.cell(["lock", ...args]);

/** Lines of sh in which `cell` is the binary. */
const shell = (lines: string) => machine.cell(["-ec", `cell() { '${BINARY}' "$@"; }\n${lines}`], { command: ["sh"] });

test.concurrent("text stays text, and bytes come back unchanged", async () => {
  const bytes = Uint8Array.from({ length: 256 }, (_, index) => index);
  writeFileSync(join(machine.folder, "bytes"), bytes);
  expect(await shell("cell kv put bytes/b - < bytes; cell kv get bytes/b --raw > copy")).toMatchObject({ exit: 0 });
  expect(new Uint8Array(readFileSync(join(machine.folder, "copy")))).toEqual(bytes);
  const { base64 } = JSON.parse((await kv("get", "bytes/b", "--json")).stdout);
  expect(Uint8Array.fromBase64(base64)).toEqual(bytes);

  // The first one would also be base64.
  for (const text of ["bXk=", "", " ä\n"]) {
    expect(await kv("put", "bytes/t", text)).toEqual({ exit: 0, stdout: "", stderr: "" });
    expect((await kv("get", "bytes/t")).stdout).toBe(`${text}\n`);
    expect((await kv("get", "bytes/t", "--raw")).stdout).toBe(text);
  }
  expect((await kv("ls", "bytes/t")).stdout).toBe("bytes/t\t ä\\u000a\n");
});

test.concurrent("a transaction is read as editors save it, and refused where its letters would be lost", async () => {
  const text = "put encoded/a Grüße\r\n";
  writeFileSync(join(machine.folder, "utf16"), Buffer.from(`\ufeff${text}`, "utf16le"));
  writeFileSync(join(machine.folder, "ansi"), Buffer.from(text, "latin1"));
  expect(await shell("cell kv txn - < utf16")).toMatchObject({ exit: 0 });
  expect((await kv("get", "encoded/a")).stdout).toBe("Grüße\n");
  expect(await shell("cell kv txn - < ansi")).toMatchObject({
    exit: 1,
    stderr: expect.stringContaining("stdin:1: the byte 0xFC is not UTF-8"),
  });
});

test.concurrent("input without an end is refused", async () => {
  for (const command of ["put endless -", "txn -"]) {
    expect(await shell(`cell kv ${command} < /dev/zero`)).toMatchObject({
      exit: 1,
      stderr: expect.stringContaining("MiB"),
    });
  }
});

test.concurrent("numbers are compared as numbers, and buyers at one moment take no more than there is", async () => {
  await kv("put", "stock/n", "5");
  expect((await kv("txn", "if stock/n > 20", "add stock/n -20")).exit).toBe(7);
  expect(await kv("txn", "if stock/n > 20", "del stock/n", "else get stock/n")).toMatchObject({
    exit: 7,
    stdout: "5\n",
  });
  await kv("put", "stock/n", "100");
  const buyers = await Promise.all(
    [1, 2, 3, 4].map(() => kv("txn", "if stock/n > 39", "add stock/n -40", "--timeout", "1m")),
  );
  expect(buyers.map(({ exit }) => exit).sort()).toEqual([0, 0, 7, 7]);
  const json = { if: [{ key: "stock/n", is: "greater", value: "100" }], then: [{ op: "range", key: "stock/n" }] };
  expect(await kv("txn", JSON.stringify(json))).toMatchObject({
    stdout: "20\n",
    stderr: expect.stringContaining("as text"),
  });
});

test.concurrent("an order of a number and a text is a warning, whichever side the number is on", async () => {
  await kv("txn", "put mixed/number 5", "put mixed/text 1e3");
  const warningOf = async (...lines: string[]) => (await kv("txn", ...lines)).stderr;
  for (const text of ["1,000", "1_000", "1e3", "20x"]) {
    expect(await warningOf(`if mixed/number > ${text}`, "get mixed/number")).toContain(`"${text}" is no number`);
  }
  expect(await warningOf("if mixed/text < 20", "get mixed/text")).toContain('has "1e3", which is no number');
  expect(await warningOf("if mixed/text < pear", "get mixed/text")).toBe("");
  const json = { if: [{ key: "mixed/number", is: "greater", value: "1,000" }], then: [{ op: "range", key: "mixed/" }] };
  expect(await warningOf(JSON.stringify(json))).toContain('"1,000" is no number');
});

test.concurrent("a terminal is shown what it would obey", async () => {
  await kv("put", "shown/\x1b[31m", "\x1b]0;title\x07");
  for (const args of [["get", "shown/\x1b[31m"], ["ls", "shown/"], ["txn", "ls shown/"]]) {
    await using terminal = new PtyCommand(machine, ["kv", ...args], { command: [BINARY] });
    expect(await terminal.exited()).toBe(0);
    await terminal.shows("\\u001b]0;title\\u0007");
    expect(terminal.sent).not.toContain("\x1b]0");
  }
});

test.concurrent("a script can tell a missing key from a condition that did not hold, and from wrong usage", async () => {
  expect(await kv("get", "codes/a")).toEqual({ exit: 6, stdout: "", stderr: 'error: there is no key "codes/a"\n' });
  expect((await kv("del", "codes/a")).exit).toBe(6);
  expect((await kv("put", "codes/a", "1", "--if-absent")).exit).toBe(0);
  expect(await kv("put", "codes/a", "2", "--if-absent")).toMatchObject({ exit: 7, stdout: "" });
  const { mod_revision } = JSON.parse((await kv("get", "codes/a", "--json")).stdout);
  expect((await kv("put", "codes/a", "3", "--if-revision", String(mod_revision))).exit).toBe(0);
  expect((await kv("put", "codes/a", "4", "--if-revision", String(mod_revision))).exit).toBe(7);
  expect((await kv("get", "codes/a", "--revision", String(mod_revision))).stdout).toBe("1\n");
  expect((await kv("get", "codes/a", "--consistency", "stale")).stdout).toMatch(/^[13]\n$/);
  expect((await kv("put", "codes/a", "5", "--lease", "999999")).exit).toBe(1);
  expect(await kv("txn", "if codes/a = 9", "put codes/a 9", "else get codes/a")).toMatchObject({
    exit: 7,
    stdout: "3\n",
  });
  expect(await kv("put", "codes/a")).toMatchObject({ exit: 2, stdout: "" });
  expect(await kv("putt", "codes/a")).toMatchObject({ exit: 2, stdout: "" });
  expect((await kv("del", "--prefix", "codes/")).stderr).toBe("1 key deleted\n");
});

test.concurrent("an empty prefix, such as a variable that is not set, deletes nothing", async () => {
  await kv("put", "unset/a", "1");
  expect(await kv("del", "--prefix", "")).toMatchObject({ exit: 2, stderr: expect.stringContaining("--all") });
  expect((await kv("del", "--all", "--prefix", "unset/")).exit).toBe(2);
  expect((await kv("get", "unset/a")).stdout).toBe("1\n");
});

test.concurrent("a listing has all keys, as many as there are, as they were at one moment", async () => {
  const text = "x".repeat(900_000);
  const client = await machine.connect("consensus");
  for (let index = 0; index < 6; index++) await client.call("write", [{ key: `many/${index}`, value: text }]);
  const items: { key: string; value: string }[] = JSON.parse((await kv("ls", "many/", "--json")).stdout);
  expect(items.map(({ key }) => key)).toEqual([0, 1, 2, 3, 4, 5].map((index) => `many/${index}`));
  expect(items.every(({ value }) => value === text)).toBe(true);
  expect((await kv("ls", "many/", "--keys-only")).stdout.split("\n")).toHaveLength(7);
  expect(await kv("ls", "none/", "--json")).toMatchObject({ exit: 0, stdout: "[]\n" });
  expect((await kv("del", "--prefix", "many/")).exit).toBe(0);
});

test.concurrent("all keys with a prefix go, also more than the store deletes in one step", async () => {
  const client = await machine.connect("consensus");
  for (let part = 0; part < 12; part++) {
    const then = Array.from({ length: 100 }, (_, index) => ({ op: "write", key: `all/${part}/${index}`, value: "" }));
    await client.call("txn", [{ then }]);
  }
  await client.call("write", [{ key: "all", value: "stays" }]);
  expect(await kv("del", "--prefix", "all/")).toMatchObject({ exit: 0, stderr: "1200 keys deleted\n" });
  expect((await kv("ls", "all", "--keys-only")).stdout).toBe("all\n");
});

test.concurrent("a lock has one holder at a time, in the order of arrival, and its fence grows", async () => {
  const run = (name: string) =>
    `echo ${name} $CELL_FENCE >> order; until [ -e go ]; do sleep 0.02; done; echo ${name} >> order`;
  const first = machine.start(["lock", "order", "--", "sh", "-c", run("a")]);
  const order = () => readFileSync(join(machine.folder, "order"), "utf8").trimEnd().split("\n");
  await until(() => first.stderr === "" && Bun.file(join(machine.folder, "order")).size > 0, "the first holder");
  const second = machine.start(["lock", "order", "--", "sh", "-c", run("b")]);
  await second.until(() => second.stderr.includes("waiting for pid"), "the second to wait");
  expect(await lock("order", "--no-wait", "--", "false")).toMatchObject({ exit: 124 });
  expect(await lock("order", "--wait", "1ms", "--", "false")).toMatchObject({ exit: 124 });
  machine.write("go", "");
  expect([await first.exited(), await second.exited()]).toEqual([0, 0]);
  const a = order()[0] ?? "";
  const b = order()[2] ?? "";
  expect(order().map((line) => line.split(" ")[0])).toEqual(["a", "a", "b", "b"]);
  expect(Number(b.split(" ")[1])).toBeGreaterThan(Number(a.split(" ")[1]));
});

test.concurrent("the exit code is the command's, and signals are passed on", async () => {
  expect((await lock("codes", "--", "sh", "-c", "exit 9")).exit).toBe(9);
  expect((await lock("codes", "--", "sh", "-c", "kill -9 $$")).exit).toBe(137);
  expect((await lock("codes", "--", "no-such-program")).exit).toBe(127);
  expect((await lock("codes", "--", "echo hi")).stderr).toContain("Write its words without quotes around them all");
  expect((await lock("codes", "--", machine.folder)).exit).toBe(126);
  const running = machine.start([
    "lock",
    "codes",
    "--",
    "sh",
    "-c",
    "trap 'exit 5' TERM; echo up; while :; do sleep 0.05; done",
  ]);
  await running.until(() => running.stdout === "up\n", "the command to run");
  running.signal("SIGTERM");
  expect(await running.exited()).toBe(5);
});

test.concurrent("a lock is free only when all that its command has started has ended", async () => {
  const rest = `trap "echo asked; until [ -e end ]; do sleep 0.02; done; echo done; exit" TERM
    echo up; while :; do sleep 0.05; done`;
  const script = `sh -c '${rest}' & wait`;
  const running = machine.start(["lock", "rest", "--", "sh", "-c", script]);
  await running.until(() => running.stdout === "up\n", "the command to run");
  running.signal("SIGTERM");
  await running.until(() => running.stdout === "up\nasked\n", "the rest to be asked");
  expect(await lock("rest", "--no-wait", "--", "true")).toMatchObject({ exit: 124 });
  machine.write("end", "");
  expect(await running.exited()).toBe(143);
  expect(running.stdout).toBe("up\nasked\ndone\n");
});

test.concurrent.each(["SIGKILL", "SIGSTOP"] as const)(
  "after %s for cell lock, its command's processes end before the next holder starts",
  async (signal) => {
    const script = `trap '' TERM; sleep 600 & echo $$ $!; wait`;
    const first = machine.start(["lock", signal, "--ttl", "10s", "--", "sh", "-c", script]);
    await first.until(() => first.stdout.endsWith("\n"), "the command to run");
    first.signal(signal);
    // A process that nobody has waited for yet has no command line.
    const check = `for pid in ${first.stdout.trim()}; do cat /proc/$pid/cmdline 2>/dev/null; done; echo mine`;
    const next = machine.start(["lock", signal, "--", "sh", "-c", check]);
    // Every new leader gives the lease its full time again, and a busy machine has many elections. So this may take long.
    await until(() => next.stdout.endsWith("mine\n"), () => `the lock: ${next.stderr}`, 3 * MINUTE);
    expect(next.stdout).toBe("mine\n");
    if (signal === "SIGKILL") return;
    first.signal("SIGCONT");
    expect(await first.exited()).toBe(125);
  },
);

test.concurrent("only its holder removes or changes the key of a lock", async () => {
  const holder = machine.start(["lock", "held", "--", "sh", "-c", "echo up; exec sleep 600"]);
  await holder.until(() => holder.stdout === "up\n", "the command to run");
  const { items: [{ key, lease }] } = await machine.json<{ items: [{ key: string; lease: number }] }>(
    ["call", "consensus", "range", "prefix=lock/held/"],
  );
  const attempts = [
    ["kv", "del", key],
    ["kv", "del", "--prefix", "lock/h"],
    ["kv", "put", key, "mine"],
    ["kv", "txn", `del ${key}`],
    ["call", "consensus", "revoke", `lease:=${lease}`],
  ];
  for (const attempt of attempts) {
    expect(await machine.cell(attempt)).toMatchObject({ exit: 1, stderr: expect.stringContaining("End that process") });
  }
  holder.signal("SIGTERM");
  await holder.exited();
  expect((await kv("get", key)).exit).toBe(6);
});

test.concurrent("a call that deletes by an empty prefix or from an empty key deletes nothing", async () => {
  await kv("put", "survivor", "1");
  const calls = [["delete", "prefix="], ["delete", "from="], ["txn", 'then:=[{"op":"delete","prefix":""}]']];
  for (const call of calls) {
    expect((await machine.cell(["call", "consensus", ...call])).stderr).toContain("found an empty text");
  }
  expect((await kv("get", "survivor")).stdout).toBe("1\n");
});

test.concurrent("tab completion knows the commands below kv, their options and the keys", async () => {
  await kv("put", "tab/one", "1");
  await kv("put", "tab/two", "2");
  const offered = async (...words: string[]) =>
    (await machine.cell(["__complete", "fish", ...words])).stdout.replaceAll("\0", "\n").trimEnd().split("\n").slice(1)
      .map((line) => line.split("\t")[0]!);
  // Completion offers nothing if the store is slow to answer, and it reads keys from a member that may lag.
  const untilOffered = (count: number, ...words: string[]): Promise<string[]> =>
    until(async () => {
      const candidates = await offered(...words);
      return candidates.length >= count ? candidates : undefined;
    }, `${count} candidates for ${words.join(" ")}`);
  expect(await offered("kv", "")).toEqual(["put", "get", "del", "ls", "watch", "txn"]);
  expect(await untilOffered(2, "kv", "get", "tab/")).toEqual(["tab/one", "tab/two"]);
  expect(await offered("kv", "get", "x", "--consistency", "")).toEqual(["linearizable", "stale"]);
  expect(await offered("kv", "put", "--if")).toEqual(["--if-absent", "--if-revision"]);
  expect(await offered("consensus", "")).toEqual(["status", "members", "transfer", "remove", "recover", "snapshot"]);
  expect(await untilOffered(3, "consensus", "remove", "")).toHaveLength(3);
});

test("a watch and many counting clients go on when the leader is killed: nothing is lost, doubled or left out", async () => {
  const watch = machine.start(["kv", "watch", "--prefix", "count/", "--from-revision", "1"]);
  const counted = shell(`
    count() { for turn in 1 2 3 4; do cell kv txn 'add count/n 1' --timeout 1m >/dev/null; done; }
    count & count & count & wait`);
  const value = async () => Number((await kv("get", "count/n")).stdout);
  await until(async () => await value() >= 3, "some counts");
  process.kill(await machine.leaderPid(), "SIGKILL");
  expect(await counted).toEqual({ exit: 0, stdout: "", stderr: "" });
  expect(await value()).toBe(12);
  const lines = () => watch.stdout.trimEnd().split("\n");
  await watch.until(() => lines().length >= 12, "all changes");
  expect(lines().map((line) => line.split("\t")[3])).toEqual(
    Array.from({ length: 12 }, (_, index) => String(index + 1)),
  );
  watch.signal("SIGINT");
  expect(await watch.exited()).toBe(0);
});

test("when the store is silent for too long, the command under a lock is ended with all that it has started", async () => {
  const script = "trap 'echo term' TERM; echo up; sleep 60 & wait; sleep 60";
  const running = machine.start(["lock", "lost", "--ttl", "8s", "--", "sh", "-c", script]);
  await running.until(() => running.stdout === "up\n", "the command to run");
  const members = await machine.pids("consensus");
  for (const pid of members) process.kill(pid, "SIGSTOP");
  try {
    expect(await running.exited()).toBe(125);
  } finally {
    for (const pid of members) process.kill(pid, "SIGCONT");
  }
  expect(running.stdout).toBe("up\nterm\n");
  expect(running.stderr).toContain("the lock was lost");
});

test("members are listed, another one leads, and a snapshot fills a new store", async () => {
  const leader = (await machine.untilVoters(3)).find(({ role }) => role === "leader")!.member;
  expect((await machine.cell(["consensus", "transfer"])).exit).toBe(0);
  expect(JSON.parse((await machine.cell(["consensus", "status", "--json"])).stdout).leader).not.toBe(leader);
  expect((await machine.cell(["consensus", "members"])).stdout).toContain("consensus@3");
  expect((await machine.cell(["consensus", "remove", "nobody"])).exit).toBe(1);
  await kv("put", "saved/a", "1");
  expect((await machine.cell(["consensus", "snapshot", "save", "store.snapshot"])).exit).toBe(0);
  const refused = await machine.cell(["consensus", "snapshot", "restore", "store.snapshot"]);
  expect(refused).toMatchObject({ exit: 1, stdout: "" });

  await using other = new Machine();
  const alone = other.start(["consensus"]);
  await alone.serving();
  await alone.until(() => alone.stderr.includes("Try: cell kv put greeting hello\n"), "what to try");
  const file = join(machine.folder, "store.snapshot");
  expect(await other.cell(["consensus", "snapshot", "restore", file])).toMatchObject({ exit: 0 });
  expect((await other.cell(["kv", "get", "saved/a"])).stdout).toBe("1\n");
  expect((await other.cell(["kv", "del", "--all"])).exit).toBe(0);
  expect(await other.cell(["kv", "ls"])).toMatchObject({ stdout: "", stderr: "no keys\n" });
  alone.signal("SIGTERM");
  expect(await alone.exited()).toBe(0);
  const without = await other.cell(["kv", "get", "saved/a"]);
  expect(without.exit).toBe(3);
  expect(without.stderr).toContain("`cell deploy consensus` makes one");
});
