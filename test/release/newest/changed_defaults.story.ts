/** A home of the newest release upgrades, and needs no more than the steps that `cell upgrade` and the changelog name. */
import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { FREE_PORTS } from "../../gateway/test_gateway.ts";
import { BINARY, ClusterNode, until } from "../../harness/mod.ts";
import { busyboxImage } from "../../images/kit/mod.ts";
import { PATIENT_NODE } from "../fixtures/patient_node.ts";
import { BUILD_MS_MAX, releasedBinary, whyNoReleasedBinary } from "../fixtures/released_binary.ts";
import { lacksImageTools } from "../fixtures/state_checks/images.ts";
import { install, untilHealthy } from "../fixtures/upgrade_methods.ts";

const WIKI = '[cell]\nimage = "oci:../wiki-image"\nvolumes = ["/www"]\n[cell.http]\nhosts = ["wiki.test"]\n';

test.skipIf(lacksImageTools() || whyNoReleasedBinary("42dcd9bb9") !== undefined)(
  "a gateway, an image and a service that reads a file of the machine come through the upgrade",
  async () => {
    await using node = new ClusterNode("ann", PATIENT_NODE);
    install(node, await releasedBinary("42dcd9bb9"));
    await node.up();
    await node.ok(["deploy", "gateway", ...FREE_PORTS]);
    const prices = join(node.folder, "prices.txt");
    writeFileSync(prices, "tea 3");
    node.write("shop/index.ts", `const text = await Bun.file("${prices}").text();\nexport const list = () => text;`);
    await node.ok(["deploy", "./shop"]);
    busyboxImage(join(node.folder, "wiki-image"));
    node.write("wiki/cell.toml", WIKI);
    await node.ok(["deploy", "./wiki"]);
    await node.ok(["exec", "wiki", "--", "sh", "-c", "echo notes >/www/index.html"]);
    const request = async (path: string, init: RequestInit): Promise<string> => {
      const { http } = await node.call<{ http: string }>("gateway", "status");
      const response = await fetch(`http://${http}${path}`, { ...init, keepalive: false });
      return response.ok ? (await response.text()).trim() : String(response.status);
    };
    const list = (headers = {}): Promise<string> => request("/shop/list", { method: "POST", headers });
    const page = (): Promise<string> => request("/", { headers: { host: "wiki.test" } });
    expect([await list(), await page()]).toEqual(['"tea 3"', "notes"]);

    const { stderr } = await node.ok(["upgrade"], { command: [BINARY] });
    const announced = stderr.slice(0, stderr.indexOf("sending the binary"));
    expect(announced.match(/(?<=^- )(?:the gateway on \w+|\w+)/gm)).toEqual([
      "the gateway on ann",
      "shop",
      "wiki",
      "scripts",
    ]);
    await untilHealthy(node, "--all");
    expect([await list(), await page()]).toEqual(["401", "notes"]);

    const token = (await node.ok(["gateway", "token", "create", "--service", "shop"])).stdout.trim();
    const authorization = `Bearer ${token}`;
    expect(await list({ authorization })).toBe('"tea 3"');
    const refused = await node.cell(["deploy", "./shop"]);
    expect(refused).toMatchObject({ exit: 1, stderr: expect.stringContaining(`read = ["${prices}"]`) });
    expect(await list({ authorization })).toBe('"tea 3"');
    node.write("shop/cell.toml", `[cell.capsid]\nread = ["${prices}"]\n`);
    await node.ok(["deploy", "./shop"]);
    expect(await list({ authorization })).toBe('"tea 3"');

    await node.ok(["exec", "wiki", "--", "sh", "-c", "echo kept >/etc/motd"]);
    await node.ok(["restart", "wiki"]);
    expect((await node.ok(["exec", "wiki", "--", "cat", "/etc/motd"])).stdout).toBe("kept\n");
    await until(async () => await page() === "notes", "the wiki's page");
    expect((await node.ok(["upgrade"], { command: [BINARY] })).stderr).not.toContain("These changes");
  },
  BUILD_MS_MAX,
);
