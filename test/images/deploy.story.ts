/** Images on their way from a laptop or a registry to the nodes. The tests build on each other. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { readdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { platformOf } from "../../lib/image/format/mod.ts";
import { blobFile, MockRegistry } from "../../lib/image/testing/mod.ts";
import type { Finding, KeptService, NodeDataStatus } from "../../lib/service/agent_api/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { DevMachine } from "../dev/dev_machine.ts";
import {
  type ClusterNode,
  CommandMachine,
  type Finished,
  lacksSsh,
  SshServer,
  TestCluster,
  until,
} from "../harness/mod.ts";
import { busyboxImage } from "./kit/mod.ts";

const LOGIN = "ann:open-sesame";

function writeImage(folder: string, version: string, config: object = {}): void {
  busyboxImage(folder, { layers: [[{ path: "version", content: version }]], config });
}

function corruptTopLayer(folder: string): void {
  const { manifests } = JSON.parse(readFileSync(join(folder, "index.json"), "utf8"));
  const { digest, size } = JSON.parse(readFileSync(blobFile(folder, manifests[0].digest), "utf8")).layers.at(-1);
  writeFileSync(blobFile(folder, digest), Buffer.alloc(size));
}

describe.skipIf(process.platform !== "linux" || lacksTools("bwrap", "busybox") || lacksSsh())(
  "deploying images",
  () => {
    const cleanup = new AsyncDisposableStack();
    let vps: ClusterNode, ann: ClusterNode, laptop: CommandMachine, ssh: SshServer, registry: MockRegistry;
    let published: string;

    async function fromLaptop(line: string, exit = 0): Promise<string> {
      const finished: Finished = await laptop.cell(["--remote", "ci", ...line.split(" ")], { env: ssh.env });
      expect(finished.exit, finished.stderr).toBe(exit);
      return finished.stderr;
    }

    async function inside(service: string, script: string): Promise<string> {
      return (await vps.ok(["exec", service, "--", "sh", "-c", script])).stdout;
    }

    async function untilUp(node: ClusterNode, service: string): Promise<void> {
      const isUp = async (): Promise<boolean> =>
        (await node.status()).services.some(({ name, state }) => name === service && state === "up");
      await until(isUp, `${service} to run on ${node.name}`);
    }

    const stored = (node: ClusterNode, kind: "blobs" | "roots"): string[] =>
      readdirSync(join(node.home, "images/v1", kind)).map((name) => join(node.home, "images/v1", kind, name));

    beforeAll(async () => {
      [vps, ann] = cleanup.use(await TestCluster.start({ vps: {}, ann: {} })).nodes as [ClusterNode, ClusterNode];
      await untilNodeSpecsKnown([vps, ann]);
      laptop = cleanup.use(new CommandMachine());
      ssh = cleanup.use(SshServer.of(vps));
      ssh.addDeployKey("ci");
      published = join(laptop.folder, "published");
      writeImage(published, "one", { Volumes: { "/data": {} } });
      registry = cleanup.use(new MockRegistry(published));
      registry.intercept = ({ headers }) =>
        headers.get("authorization") === `Basic ${btoa(LOGIN)}`
          ? undefined
          : new Response("", { status: 401, headers: { "www-authenticate": 'Basic realm="tests"' } });
      laptop.write(
        "web/cell.toml",
        `[cell]\nimage = "${registry.reference}"\n[cell.http]\n[cell.cluster]\nkeep = 1\nwhere = ["node=ann"]`,
      );
    });
    afterAll(() => cleanup.disposeAsync());

    const setLogin = (login: string, ...args: string[]): Promise<Finished> =>
      vps.ok(["secret", "set", "web", "CELL_REGISTRY_LOGIN", ...args], {
        stdin: `${login}@${new URL(registry.origin).host}`,
      });

    test("a private image needs a secret, which the program does not see", async () => {
      expect(await fromLaptop("deploy web", 5)).toContain("CELL_REGISTRY_LOGIN");
      await setLogin(LOGIN, "--new");
      await fromLaptop("deploy web");
      const seen = await inside("web", "cat /version /proc/[0-9]*/environ; env");
      expect(seen).toStartWith("one");
      expect(seen).not.toContain("sesame");
    });

    test("a service with volumes keeps its image, without the registry and whichever node is asked", async () => {
      writeImage(published, "moved", { Volumes: { "/data": {} } });
      const requests = registry.requests.length;
      await fromLaptop("deploy web --env A=1 --observe 0s");
      await ann.ok(["deploy", join(laptop.folder, "web"), "--env", "A=2", "--observe", "0s"]);
      expect(await inside("web", "cat /version; printf $A")).toBe("one2");
      expect(registry.requests).toHaveLength(requests);
    });

    test("--pull follows the tag, also if only another node can read the login, and asks before it drops a volume", async () => {
      await vps.ok(["secret", "rm", "web", "CELL_REGISTRY_LOGIN"]);
      await setLogin(LOGIN);
      writeImage(published, "two");
      expect(await fromLaptop("deploy web --pull", 2)).toContain("add --yes");
      const said = await fromLaptop("deploy web --pull --yes --observe 0s");
      expect(said).toMatch(/image: .* \(sha256:\w+\) -> /);
      expect(said).toContain("web drops the volume /data");
      expect(await inside("web", "cat /version")).toBe("two");
    });

    test("a corrupt layer or another platform fails the deploy, and changes nothing", async () => {
      writeImage(published, "three");
      corruptTopLayer(published);
      expect(await fromLaptop("deploy web", 1)).toContain("corrupt");
      const other = process.arch === "x64" ? "arm64" : "x64";
      busyboxImage(published, { platform: platformOf(other) });
      expect(await fromLaptop("deploy web", 1)).toContain(
        `ann is linux-${process.arch}, and the image is for linux-${other}`,
      );
      expect(await inside("web", "cat /version")).toBe("two");
    });

    test("pruning leaves what a rollback needs without the registry", async () => {
      registry[Symbol.dispose]();
      const blobs = stored(ann, "blobs");
      expect(stored(ann, "roots")).toHaveLength(2);
      for (const path of [...blobs, ...stored(ann, "roots")]) utimesSync(path, 0, 0);
      await ann.ok(["restart", "nucleus"]);
      await until(() => stored(ann, "roots").length === 1, "the old release's files to be pruned");
      await until(() => stored(ann, "blobs").length < blobs.length, "the blobs of the failed deploys to be pruned");
      await fromLaptop("rollback web");
      expect(await inside("web", "cat /version")).toBe("one");
    });

    test("a node that has lost its images gets them from the cluster", async () => {
      await ann.ok(["down"]);
      rmSync(join(ann.home, "images"), { recursive: true });
      await ann.up();
      await untilUp(ann, "web");
    });

    test("of an image that build makes, only new layers are sent, and it is not packed", async () => {
      laptop.write("own/app.conf", "mounted");
      laptop.write(
        "own/cell.toml",
        '[cell]\nbuild = ["cp", "-rT", "../made", "image"]\nimage = "oci:./image"\nmounts = { "/app" = "." }\n[cell.http]',
      );
      writeImage(join(laptop.folder, "made"), "local");
      expect(await fromLaptop("deploy own")).toContain("own: sent 1 of 2 layers");
      expect(await inside("own", "cat /version /app/app.conf; ls /app")).toBe("localmountedapp.conf\n");
      expect(await fromLaptop("deploy own")).not.toContain("sent");
    });

    test("a stage of an application may have another image", async () => {
      laptop.write("shop/cell.toml", '[app]\nname = "shop"\n[stage.next.page]\nimage = "oci:../../made"');
      laptop.write("shop/page/cell.toml", `[cell]\nimage = "${registry.reference}"\n[cell.http]`);
      await fromLaptop("deploy shop --stage next");
      expect((await vps.ok(["exec", "page", "--stage", "next", "--", "cat", "/version"])).stdout).toBe("local");
    });

    test("data moves only to a node that has the image, and a node that cannot get it says so", async () => {
      const obstacle = join(ann.home, "images/v1/partial");
      rmSync(obstacle, { recursive: true, force: true });
      ann.write("home/images/v1/partial", "");
      writeImage(join(laptop.folder, "db/image"), "db");
      laptop.write(
        "db/cell.toml",
        '[cell]\nimage = "oci:image"\nvolumes = ["/data"]\n[cell.http]\n[cell.data]\ncopies = 2',
      );
      await fromLaptop("deploy db --where node=vps");
      expect(await fromLaptop("deploy db --where any")).toContain("ann cannot take db over until it has the image");
      const moved = vps.ok(["move", "db", "vps", "ann"]);
      await until(
        async () => (await ann.ask<Finding[]>("findings")).some(({ code }) => code === "image-missing"),
        "the finding",
      );
      await until(
        async () =>
          (await vps.ask<NodeDataStatus>("dataStatus", "db")).owned?.copies.some(({ state }) => state === "in sync"),
        "the copy",
      );
      expect((await vps.ask<KeptService>("kept", "db")).copies).toContainEqual(
        expect.objectContaining({ node: "ann", isCurrent: false }),
      );
      rmSync(obstacle);
      await moved;
      await untilUp(ann, "db");
    });

    test("a push is refused if the image would see none of its files", async () => {
      ann.write("import/orders.txt", "tea");
      expect((await ann.cell(["data", "push", "db", "import", "--yes"])).stderr).toContain("into volumes/data");
    });

    test("a push first names the volumes that it would empty", async () => {
      ann.write("import/volumes/data/orders.txt", "tea");
      expect((await ann.ok(["data", "push", "db", "import", "--yes"])).stderr).not.toContain("empties");
      ann.write("other/volumes/logs/today.txt", "");
      expect((await ann.cell(["data", "push", "db", "other"])).stderr).toContain("the push empties volumes/data");
    });

    test("a node's backup has its local images", async () => {
      await vps.ok(["backup", "vps.backup", "--keys"]);
      for (const node of [ann, vps]) await node.ok(["down"]);
      rmSync(join(vps.home, "images"), { recursive: true });
      await vps.ok(["restore", "vps.backup"]);
      await vps.up();
      await untilUp(vps, "own");
    });

    test("cell dev restarts an image when a mounted file changes, and cell run points there", async () => {
      await using machine = new DevMachine();
      const command = '["sh", "-c", "cat /app.conf; exec sleep 1000"]';
      machine.save({
        "cell.toml": `[cell]\nimage = "oci:./image"\ncommand = ${command}\nmounts = { "/app.conf" = "app.conf" }`,
        "app.conf": "first setting\n",
      });
      busyboxImage(join(machine.root, "image"));
      expect((await machine.cell(["run", machine.root])).stderr).toContain("Use: cell dev");
      await machine.dev();
      await machine.untilSaid("first setting");
      machine.save({ "app.conf": "second setting\n" });
      await machine.untilSaid("second setting");
    });
  },
);
