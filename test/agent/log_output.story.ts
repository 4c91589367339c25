import { expect, test } from "bun:test";
import { readdirSync, readFileSync } from "node:fs";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { TestGateway } from "../gateway/test_gateway.ts";
import { TestCluster, until } from "../harness/mod.ts";
import { busyboxImage } from "../images/kit/mod.ts";

/** Prints `WORD` in each way that passes the worker's `console` by. */
const WRITER = `import { execSync } from "node:child_process";
import fs, { writeFileSync, writeSync } from "node:fs";
import { method } from "cell";
const word = process.env.WORD!;
export async function write(): Promise<string> {
  console.log("console", word);
  execSync('echo "sync $WORD" >/dev/stderr; echo "again $WORD$WORD" >/dev/stdout; echo "proc $WORD" >/proc/self/fd/2', { stdio: "inherit" });
  await Bun.$\`echo shell \${word} >/dev/stderr\`;
  await Bun.spawn(["sh", "-c", 'echo "async $WORD" >/dev/stderr']).exited;
  writeFileSync("/dev/stdout", "file " + word + "\\n");
  fs.writeSync(1, "logger " + word + "\\n");
  writeSync(1, Buffer.from("raw " + word + "\\n"));
  console.log("last");
  return word;
}
export const refuse = method({ on: "asked", retries: 0 }, (_: { id: number }): void => { throw new Error("no " + word); });`;
const WAYS = ["console", "sync", "again", "proc", "shell", "async", "file", "logger", "raw"];
const SECRET = "s3*c/r[e]t\\x";

test("no writer empties a log, and none gets a secret into it", async () => {
  await using cluster = await TestCluster.start({ ann: {} });
  const ann = cluster.node("ann");
  const linesOf = (service: string): Promise<string[]> =>
    until(async () => {
      const lines = (await ann.ok(["logs", service])).stdout.split("\n").map((line) =>
        line.split(" ").slice(2).join(" ")
      );
      return lines.includes("last") && lines.some((line) => line.startsWith("raw")) ? lines : undefined;
    }, `the lines of ${service}`);
  const expected = (word: string): string[] => WAYS.map((way) => `${way} ${way === "again" ? word + word : word}`);

  await ann.deploy("plain", WRITER, ["--env", "WORD=word"]);
  await ann.ok(["secret", "set", "hidden", "WORD", "--new"], { stdin: SECRET });
  await ann.deploy("hidden", WRITER);
  await ann.killAgent();
  expect(await ann.call<string>("plain", "write")).toBe("word");
  expect(await ann.call<string>("hidden", "write")).toBe(SECRET);
  expect(await linesOf("plain")).toEqual(expect.arrayContaining(expected("word")));
  expect(await linesOf("hidden")).toEqual(expect.arrayContaining(expected("***")));
  expect((await ann.ok(["logs", "hidden", "--json"])).stdout).toContain('"stream":"stdout","text":"logger ***"');

  await ann.up();
  await ann.ok(["publish", "asked", "id:=1"]);
  await until(async () => (await ann.ok(["events", "dead"])).stdout.includes("no ***"), "the dead letter");
  expect((await ann.ok(["exec", "hidden", "--", "printenv", "WORD"])).stdout).toBe(`${SECRET}\n`);
  for (const name of readdirSync(`${ann.home}/logs`)) {
    expect(readFileSync(`${ann.home}/logs/${name}`, "utf8")).not.toContain(SECRET);
  }
}, 120_000);

test("neither the caller nor the gateway's log gets the secret in a service's error", async () => {
  await using cluster = await TestCluster.start({ ann: {} });
  const ann = cluster.node("ann");
  ann.write("web/cell.toml", '[cell.http]\nhosts = ["shop.example.com"]');
  ann.write(
    "web/web.ts",
    `export function fail(): void { throw new Error("no " + process.env.WORD); }\nexport default { fetch: ({ url }: Request) => (url.endsWith("/bug") && fail(), new Response()) };`,
  );
  await ann.ok(["secret", "set", "web", "WORD", "--new"], { stdin: "quiet-4711" });
  await ann.ok(["deploy", "./web", "--observe", "0s"]);
  const gateway = await TestGateway.start(ann);
  const logged = (text: string): Promise<unknown> => until(() => gateway.running.stderr.includes(text), text);
  expect(await (await gateway.post("/web/fail")).text()).toContain("no ***");
  await logged("fail has failed with UNKNOWN");
  await gateway.fetch("/bug", { headers: { host: "shop.example.com" } });
  await logged("no ***");
  expect(gateway.running.stderr).not.toContain("quiet-4711");
}, 120_000);

test.skipIf(process.platform !== "linux" || lacksTools("bwrap", "busybox"))(
  "a failed deploy of an image shows no secret",
  async () => {
    await using cluster = await TestCluster.start({ ann: {} });
    const ann = cluster.node("ann");
    busyboxImage(`${ann.folder}/image`);
    const command = '["sh", "-c", "echo first; echo error: no $WORD >/dev/stderr; exit 1"]';
    ann.write("box/cell.toml", `[cell]\nimage = "oci:${ann.folder}/image"\ncommand = ${command}\n[cell.http]`);
    await ann.ok(["secret", "set", "box", "WORD", "--new"], { stdin: "quiet-4711" });
    const { stderr } = await ann.cell(["deploy", "./box"]);
    expect(stderr).toContain("error: no ***");
    expect(stderr).not.toContain("quiet-4711");
  },
  120_000,
);
