/** Sidecars with an image of their own, on one node. The tests build on each other. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { readdirSync, rmSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { MockRegistry, type TarEntry } from "../../lib/image/testing/mod.ts";
import { NodeMachine } from "../agent/harness/mod.ts";
import { DevMachine } from "../dev/dev_machine.ts";
import { type Finished, until } from "../harness/mod.ts";
import { busyboxImage } from "./kit/mod.ts";

const LOGIN = "ann:open-sesame";
/** Writes into the volume at once, so a later fill would find it in use. It also has a mount point there. */
const PROGRAM = `image = "oci:../program"
command = ["sh", "-c", "echo program >/site/log; exec httpd -f -p 9000"]
volumes = ["/site", "/both"]
mounts = { "/site/robots.txt" = "robots.txt" }`;
const SERVER = 'trap "echo stopped >>/site/log; exit" QUIT; httpd -p 80 -h /site; while sleep 0.1; do :; done';

const file = (path: string, content: string): TarEntry => ({ path, content });

/** Writes an image that serves /site at port 80, and has files for both volumes. */
function writeFront(folder: string, version: string): string {
  const files = [file("site/index.html", "from the front"), file("both/owner", "front"), file("version", version)];
  const config = { Cmd: ["sh", "-c", `cp /version /site; ${SERVER}`], StopSignal: "SIGQUIT" };
  return busyboxImage(folder, { layers: [files], config });
}

describe.skipIf(process.platform !== "linux" || lacksTools("bwrap", "busybox"))("a sidecar with an image", () => {
  const cleanup = new AsyncDisposableStack();
  let node: NodeMachine, registry: MockRegistry;

  const at = (path: string): string => join(node.folder, path);
  const stored = (kind: "blobs" | "roots"): string[] =>
    readdirSync(join(node.home, "images/v1", kind)).map((name) => join(node.home, "images/v1", kind, name));

  function deploy(service: string, sidecar: string, program = PROGRAM, ...args: string[]): Promise<Finished> {
    node.write(`${service}/robots.txt`, "none");
    node.write(`${service}/cell.toml`, `[cell]\n${program}\nsidecars.front = { ${sidecar} }\n[cell.http]\nport = 80`);
    return node.cell(["deploy", `./${service}`, "--observe", "0s", ...args], { cwd: node.folder });
  }

  async function deployed(...args: Parameters<typeof deploy>): Promise<string> {
    const { exit, stderr } = await deploy(...args);
    expect(exit, stderr).toBe(0);
    return stderr;
  }

  async function inside(service: string, script: string): Promise<string> {
    return (await node.ok(["exec", service, "--inside", "--", "sh", "-c", script])).stdout;
  }

  beforeAll(async () => {
    node = cleanup.use(new NodeMachine());
    await node.ok(["up"]);
    busyboxImage(at("program"), { layers: [[file("both/owner", "program")]] });
    registry = cleanup.use(new MockRegistry(writeFront(at("published"), "one")));
    registry.intercept = ({ headers }) =>
      headers.get("authorization") === `Basic ${btoa(LOGIN)}`
        ? undefined
        : new Response("", { status: 401, headers: { "www-authenticate": 'Basic realm="tests"' } });
  });
  afterAll(() => cleanup.disposeAsync());

  test("comes from a private registry, and serves the service's port", async () => {
    expect((await deploy("web", `image = "${registry.reference}"`)).stderr).toContain("CELL_REGISTRY_LOGIN");
    const stdin = `${LOGIN}@${new URL(registry.origin).host}`;
    await node.ok(["secret", "set", "web", "CELL_REGISTRY_LOGIN", "--new"], { stdin });
    await deployed("web", `image = "${registry.reference}"`);
    expect(await inside("web", "wget -qO- front/log; [ ! -e /version ]")).toBe("program\n");
  });

  test("fills an empty volume, unless the program's image has files for it", async () => {
    expect(await inside("web", "cat /site/index.html /both/owner")).toBe("from the frontprogram");
  });

  test("is kept beside volumes until --pull, which shows the new digest", async () => {
    writeFront(at("published"), "two");
    await deployed("web", `image = "${registry.reference}"`, `${PROGRAM}\nworkdir = "/tmp"`);
    expect(await inside("web", "cat /site/version")).toBe("one");
    const said = await deployed("web", `image = "${registry.reference}"`, PROGRAM, "--pull");
    expect(said).toMatch(/sidecars: .*\(sha256:\w+\).* -> .*\(sha256:\w+\)/);
    expect(await inside("web", "cat /site/version")).toBe("two");
  });

  test("is spared by pruning, and rolls back without the registry", async () => {
    registry[Symbol.dispose]();
    expect(stored("roots")).toHaveLength(3);
    for (const path of [...stored("blobs"), ...stored("roots")]) utimesSync(path, 0, 0);
    await node.ok(["restart", "nucleus"]);
    await until(() => stored("roots").length === 2, "the old release's files to be pruned");
    await node.ok(["rollback", "web"]);
    expect(await inside("web", "cat /site/version")).toBe("one");
  });

  test("has its own entrypoint, user, folder and stop signal, and may need the program's first setup", async () => {
    writeFront(at("local"), "local");
    const program = PROGRAM.replace(/echo program >\/site\/log/, "until [ -e /site/tried ]; do sleep 0.1; done");
    const script = `[ -e tried ] || { touch tried; exit 1; }; echo $(id -u) $0 >>log; ${SERVER}`;
    const keys = `entrypoint = ["sh", "-c", '${script}'], command = ["word"], user = "app", workdir = "/site"`;
    await deployed("own", `image = "oci:../local", ${keys}`, program);
    await node.ok(["restart", "own"]);
    expect(await inside("own", "cat /site/log")).toBe("999 word\nstopped\n999 word\n");
  });

  test("fails the start long before start_timeout if it keeps ending", async () => {
    const program = `${PROGRAM}\nstart_timeout = "30m"`;
    const { exit, stderr } = await deploy("bad", 'image = "oci:../local", command = ["false"]', program);
    expect([exit, stderr]).toEqual([1, expect.stringContaining("the sidecar front: the program false exited")]);
  });

  test("is in the node's backup if it is local", async () => {
    await node.ok(["backup", at("node.backup"), "--keys"]);
    await node.ok(["down"]);
    rmSync(join(node.home, "images"), { recursive: true });
    await node.ok(["restore", at("node.backup")]);
    await node.ok(["up"]);
    await until(() => inside("own", "wget -qO- front").catch(() => ""), "the restored service to answer");
  });

  test("restarts under cell dev when it changes", async () => {
    await using machine = new DevMachine();
    const sidecar = '{ image = "oci:./.front", command = ["sh", "-c", "cat /version; exec sleep 1000"] }';
    machine.save({ "cell.toml": `[cell]\nimage = "oci:${at("program")}"\nsidecars.front = ${sidecar}` });
    writeFront(join(machine.root, ".front"), "first version\n");
    await machine.dev();
    await machine.untilSaid("first version");
    writeFront(join(machine.root, ".front"), "second version\n");
    await machine.untilSaid("second version");
  });
});
