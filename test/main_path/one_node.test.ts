/** The first things that a user does with the binary. The stories of the other folders have the details and the faults. */
import { expect, test } from "bun:test";
import { helloSource } from "../cluster/fleet/hello_fixture.ts";
import { CommandMachine, TestCluster, until } from "../harness/mod.ts";

test("a file that runs answers calls, refuses wrong ones, and is gone after a signal", async () => {
  await using machine = new CommandMachine();
  const service = await machine.serve("math.ts", "export const double = ({ n }: { n: number }): number => 2 * n;");
  expect(await machine.cell(["call", "math", "double", "n=21"])).toMatchObject({ exit: 0, stdout: "42\n" });
  expect((await machine.cell(["call", "math", "double", "n:=true"])).stderr).toContain("expected");
  service.signal("SIGTERM");
  expect(await service.exited()).toBe(0);
  expect((await machine.cell(["call", "math", "double", "n=21"])).exit).toBe(3);
});

test("a deployed service is replaced, rolled back, started again with its node, and removed", async () => {
  await using cluster = await TestCluster.start({ pi: {} });
  const pi = cluster.node("pi");
  const untilSays = (word: string): Promise<boolean> =>
    until(async () => await pi.call("hello", "greet") === word, `the answer ${word}`);
  for (const word of ["one", "two"]) {
    await pi.deploy("hello", helloSource(word), ["--observe=0s"]);
    await untilSays(word);
  }
  await pi.ok(["rollback", "hello"]);
  await untilSays("one");
  await pi.ok(["down"]);
  await pi.up();
  await untilSays("one");
  await pi.ok(["rm", "hello"]);
  await until(async () => (await pi.cell(["call", "hello", "greet"])).exit === 3, "the service to be gone");
});

test("the gateway serves a site under its host name", async () => {
  await using cluster = await TestCluster.start({ pi: {} });
  const pi = cluster.node("pi");
  pi.write("site/index.html", "<h1>Hello</h1>");
  pi.write("site/cell.toml", '[cell.http]\nstatic = "."\nhosts = ["site.internal"]\n');
  await pi.ok(["deploy", "site", "--observe=0s"]);
  await pi.ok(["deploy", "gateway", "--observe=0s", "--http=0", "--consul=false", "--dns=false"]);
  const { http } = await pi.call<{ http: string }>("gateway", "status");
  const get = (path: string): Promise<Response> =>
    fetch(`http://${http}${path}`, { headers: { host: "site.internal" } });
  await until(async () => await (await get("/")).text() === "<h1>Hello</h1>", "the site's page");
  expect((await get("/absent.html")).status).toBe(404);
});
