/** The verification with which a deploy ends, from a node that runs none of the services. The tests build on each other. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { join } from "node:path";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import type { Finding } from "../../lib/service/agent_api/mod.ts";
import { TestCluster, until } from "../harness/mod.ts";
import { busyboxImage } from "../images/kit/mod.ts";

const cluster = TestCluster.ofHomes({ ann: {}, bob: {} });
const ann = cluster.node("ann");
const bob = cluster.node("bob");
const ON_BOB = '[cell.cluster]\nwhere = ["node=bob"]\n';
const SITE = `export default {
  fetch: (request: Request) =>
    request.headers.get("host")!.startsWith("shop.test")
      ? new Response(null, { status: 302, headers: { location: "/login" } })
      : new Response("no", { status: 500 }),
};`;

beforeAll(async () => {
  await cluster.form();
  await bob.ok(["deploy", "gateway", "--no-tokens", "--http", "127.0.0.1:0"]);
  await until(async () => (await ann.discover("gateway")).length > 0, "ann to know the gateway");
});
afterAll(() => cluster[Symbol.asyncDispose]());

function writeJobs(script: string): void {
  ann.write("shop/jobs/cell.toml", `[cell]\ncommand = ["sh", "-c", "${script}"]\n${ON_BOB}`);
}

async function health(): Promise<{ exit: unknown; findings: Finding[] }> {
  const { exit, stdout } = await ann.cell(["health", "--all", "--json"]);
  return { exit, findings: JSON.parse(stdout).findings ?? [] };
}

test("a first deploy whose worker keeps crashing is undone", async () => {
  ann.write("shop/cell.toml", "[app]\n");
  ann.write("shop/web/index.ts", SITE);
  ann.write("shop/web/cell.toml", `[cell.http]\nhosts = ["shop.test"]\n${ON_BOB}`);
  writeJobs("sleep 2; echo no queue; exit 1");
  const { exit, stdout, stderr } = await ann.cell(["deploy", "./shop", "--json"]);
  expect(stderr).toContain("jobs has release 1 on bob, and keeps crashing");
  expect(stderr).toMatch(
    /warning: jobs keeps crashing, \d times since the deploy began\. jobs@1 on bob: .*\n(.*\n)* {2}no queue/,
  );
  expect(stderr).toContain("jobs failed, so the deploy was rolled back");
  expect([exit, JSON.parse(stdout)]).toMatchObject([1, { findings: [{ code: "keeps-crashing", service: "jobs" }] }]);
});

test("a deploy reports the status of each address, and fails for an error", async () => {
  writeJobs("exec sleep 600");
  const { exit, stderr } = await ann.cell(["deploy", "./shop", "--observe", "0"]);
  expect(stderr).not.toContain("crash");
  expect(stderr).toMatch(/^GET http:\/\/shop.test:\d+\/: 302 to \/login$/m);
  expect(stderr).toMatch(/^warning: GET http:\/\/web.localhost:\d+\/: 500/m);
  expect(exit).toBe(1);
  await until(async () => (await health()).exit === 0, "the cluster to be healthy");
});

test("a sleeping site is not woken", async () => {
  ann.write("sleeper/index.ts", SITE);
  ann.write("sleeper/cell.toml", "[cell.http]\n");
  expect((await ann.ok(["deploy", "./sleeper", "--instances", "0"])).stderr).toContain("sleeper sleeps");
  expect(await ann.discover("sleeper")).toEqual([]);
});

describe.skipIf(process.platform !== "linux" || lacksTools("bwrap", "busybox"))("an image", () => {
  const START = "mkdir -p /srv/notes; echo x >/srv/notes/notes.db; echo x >/tmp/a.db; exec httpd -f -p 80 -h /www";

  async function deploy(settings: string, ...args: string[]): Promise<string> {
    const image = `image = "oci:../image"\ncommand = ["sh", "-c", "${START}"]`;
    ann.write("notes/cell.toml", `[cell]\n${image}\n${settings}\n[cell.http]\nport = 80\n`);
    return (await ann.ok(["deploy", "./notes", ...args, ...settings.includes("sidecars") ? [] : ["--observe", "0"]]))
      .stderr;
  }

  test("with data outside of a volume gets a warning, until the advice is followed", async () => {
    busyboxImage(join(ann.folder, "image"));
    const line = 'volumes = ["/srv/notes"]';
    const first = await deploy("");
    expect(first).toContain(line);
    expect(first).toContain("cell exec notes -- tar -xC /srv/notes <saved.tar");
    expect(first).toContain(": 200 (from port 80 of the image)");
    expect(await health()).toMatchObject({
      exit: 0,
      findings: [{ code: "data-outside-volume", subject: "/srv/notes" }],
    });
    expect(await deploy(line, "--yes")).toContain("warning: notes: it has written /srv/notes/notes.db");
    expect(await deploy(line)).not.toContain("no volume holds");
  });

  test("with a sidecar that keeps crashing is not healthy", async () => {
    await ann.ok(["rm", "notes"]);
    await expect(deploy('volumes = ["/srv/notes"]\nsidecars.mail = ["sh", "-c", "sleep 2; exit 3"]'))
      .rejects.toThrow(/notes's sidecar mail keeps crashing.*exited with code 3/);
    expect(await health()).toMatchObject({ exit: 1, findings: [{ code: "keeps-crashing", service: "notes" }] });
  });
});
