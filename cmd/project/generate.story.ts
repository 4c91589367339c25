import { expect, test } from "bun:test";
import { lstatSync, readFileSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { skipsWithout } from "../../lib/base/testing/mod.ts";
import { LANGUAGES } from "../../lib/codegen/mod.ts";
import * as t from "../../lib/schema/testing/type_builders.ts";
import { Machine } from "../../test/harness/mod.ts";

const HELLO = readFileSync(join(import.meta.dir, "../../examples/hello.ts"), "utf8");
/** The default Python, and the distribution's, which is often older and which a node has. */
const PYTHONS = new Set(["python3", "/usr/bin/python3"].flatMap((python) => {
  const program = "import sys; sys.version_info >= (3, 11) and print(sys.executable)";
  return Bun.which(python) && Bun.spawnSync([python, "-c", program]).stdout.toString().trim() || [];
}));

/** A machine with the schema document `test.json`, which has these methods. */
function withSchema(...methods: string[]): Machine {
  const machine = new Machine();
  writeSchema(machine, ...methods);
  return machine;
}

function writeSchema(machine: Machine, ...methods: string[]): void {
  machine.write("test.json", JSON.stringify(t.schema(Object.fromEntries(methods.map((name) => [name, t.method([])])))));
}

const read = (machine: Machine, file: string): string => readFileSync(join(machine.folder, file), "utf8");

test.concurrent.skipIf(PYTHONS.size === 0 && skipsWithout("python3"))(
  "a Python program calls a service; the service, its file and its schema give the same bytes",
  async () => {
    await using machine = new Machine();
    await machine.serve("hello.ts", HELLO);
    const generated = await machine.cell(["generate", "hello", "--language", "python", "--output", "hello.py"]);
    expect(generated).toEqual({ exit: 0, stdout: "", stderr: "hello.py: 1 method, species a7474d0577529b8c\n" });
    const program = 'from hello import HelloClient as C; print(C().greet(name="Python")["greeting"])';
    expect(PYTHONS.size).toBeGreaterThan(0);
    for (const python of PYTHONS) {
      expect(await machine.cell([program], { command: [python, "-c"] }), python)
        .toEqual({ exit: 0, stdout: "Hello, Python!\n", stderr: "" });
    }

    machine.write("HELLO.JSON", (await machine.cell(["describe", "hello", "--json"])).stdout);
    for (const source of ["hello.ts", "HELLO.JSON"]) {
      expect((await machine.cell(["generate", source, "-l", "Python"])).stdout).toBe(read(machine, "hello.py"));
    }
  },
);

test.concurrent("--check tells a current file from a missing and an outdated one, and writes nothing", async () => {
  await using machine = withSchema("one");
  const command = ["generate", "test.json", "--output", "new/folder/api.py"];
  const check = () => machine.cell([...command, "--check"]);
  expect(await check()).toMatchObject({ exit: 1, stderr: expect.stringContaining("does not exist") });
  await machine.cell(command);
  const text = read(machine, "new/folder/api.py");
  machine.write("new/folder/api.py", `\ufeff${text.replaceAll("\n", "\r\n")}`);
  expect(await check()).toEqual({ exit: 0, stdout: "", stderr: "" });
  writeFileSync(join(machine.folder, "new/folder/api.py"), `\ufeff${text}`, "utf16le");
  expect(await check()).toMatchObject({ exit: 1, stderr: expect.stringContaining("is in UTF-16") });
  await machine.cell(command);
  expect(read(machine, "new/folder/api.py")).toBe(text);
  writeSchema(machine, "one", "two");
  expect(await check()).toMatchObject({ exit: 1, stderr: expect.stringContaining("is out of date") });
  expect(read(machine, "new/folder/api.py")).not.toContain("def two");
});

test.concurrent("a file that was not generated is replaced only with --force, and the source never", async () => {
  await using machine = withSchema("one");
  const mine = machine.write("mine.py", "print('mine')\n");
  symlinkSync(mine, join(machine.folder, "link.py"));
  const command = ["generate", "test.json", "--output", "link.py"];
  expect(await machine.cell(command)).toMatchObject({ exit: 1, stderr: expect.stringContaining("--force") });
  expect(read(machine, "mine.py")).toBe("print('mine')\n");
  expect((await machine.cell([...command, "--force"])).exit).toBe(0);
  expect(read(machine, "mine.py")).toContain("def one");
  expect(lstatSync(join(machine.folder, "link.py")).isSymbolicLink()).toBe(true);

  const { ino } = statSync(mine);
  expect((await machine.cell(command)).exit).toBe(0);
  expect(statSync(mine).ino).toBe(ino);

  machine.write("hello.ts", HELLO);
  const refused = await machine.cell(["generate", "hello.ts", "--output", "./hello.ts", "--force"]);
  expect(refused).toMatchObject({ exit: 1, stderr: expect.stringContaining("is the source") });
});

test.concurrent("names that become equal, and a file that cannot be imported, are warned of", async () => {
  await using machine = withSchema("userId", "user_id");
  const { exit, stderr } = await machine.cell(["generate", "test.json", "--output", "types.py"]);
  expect(exit).toBe(0);
  expect(stderr).toContain('warning: "user_id" is called user_id_2');
  expect(stderr).toContain("warning: types.py: Python has a module");
});

test.concurrent("a client calls the name that cell deploy would give the service", async () => {
  await using machine = new Machine();
  machine.write("project/index.ts", HELLO);
  machine.write("project/cell.toml", '[cell]\nname = "shop"\n');
  const printed = async (...args: string[]) => (await machine.cell(["generate", ...args, "-l", "c", "-o", "-"])).stdout;
  const client = await printed("project/index.ts");
  expect(client).toContain("ShopClient");
  expect(await printed("./project")).toBe(client);
  expect(await printed("./project", "--name", "till")).toContain("TillClient");
});

test.concurrent("a link to no file is followed, and another language's extension is warned of", async () => {
  await using machine = withSchema("one");
  symlinkSync("new/api.go", join(machine.folder, "link.py"));
  const { stderr } = await machine.cell(["generate", "test.json", "-l", "go", "-o", "link.py"]);
  expect(stderr).toContain("warning: link.py: the client is in go");
  expect(read(machine, "new/api.go")).toContain(") One(");
});

test.concurrent("a file keeps its package", async () => {
  await using machine = withSchema("one");
  const command = ["generate", "test.json", "--output", "api.go"];
  await machine.cell([...command, "--package", "mine"]);
  writeSchema(machine, "two");
  await machine.cell(command);
  expect(read(machine, "api.go")).toMatch(/^package mine$[\s\S]*\) Two\(/m);
});

test.concurrent("an embedded client keeps its options, and is checked against them", async () => {
  await using machine = withSchema("one");
  const command = ["generate", "test.json", "--output", "api.h"];
  expect(await machine.cell([...command, "--embedded", "--max-items", "3"])).toMatchObject({
    exit: 0,
    stderr: expect.not.stringContaining("warning"),
  });
  const exits = [[], ["--embedded"], ["--embedded", "--max-items", "4"]]
    .map(async (flags) => (await machine.cell([...command, "--check", ...flags])).exit);
  expect(await Promise.all(exits)).toEqual([0, 0, 1]);
  writeSchema(machine, "two");
  expect((await machine.cell([...command, "--embedded", "--check"])).exit).toBe(1);
  await machine.cell(command);
  expect(read(machine, "api.h")).toMatch(/--max-items 3$[\s\S]*^cell_mcu_code test_two\(/m);
});

test.concurrent.each([
  [["test.json", "-l", "go", "--embedded"], 2, "--embedded is for C"],
  [["test.json", "-l", "c", "--max-items", "3"], 2, "need --embedded"],
  [["test.json", "-l", "c", "--embedded", "--max-length", "0"], 2, "from 1 to"],
  [["test.json", "-l", "pyhton"], 2, LANGUAGES.map(({ name }) => name).join(", ")],
  [["test.json"], 2, "--language"],
  [["test.json", "-l", "c", "--check"], 2, "--output"],
  [["test.json", "-o", "a.py", "--package", "a"], 2, "--package"],
  [["test.json", "-o", "a.go", "--package", "a\nb"], 2, "package"],
  [["nope.json", "-l", "c"], 1, "there is no such file"],
  [["/dev/null", "-l", "c"], 1, ".json"],
  [["nobody", "-l", "python"], 3, "nobody"],
  [["test.json", "-l", "python", "-o", "."], 1, "folder"],
  [["test.json", "-o", "test.json/a.py"], 1, "a part of its path is a file"],
])("cell generate %j exits with %d", async (args, exit, words) => {
  await using machine = withSchema("one");
  expect(await machine.cell(["generate", ...args])).toEqual({
    exit,
    stdout: "",
    stderr: expect.stringContaining(words),
  });
});
