/** @exclusive in a soak */
import { expect, test } from "bun:test";
import { cpSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { MINUTE, SECOND } from "../../../lib/base/mod.ts";
import { IS_SOAK } from "../../../lib/base/testing/mod.ts";
import type { NodeDataStatus } from "../../../lib/service/agent_api/mod.ts";
import type { MemberStatus } from "../../../lib/store/client/mod.ts";
import { untilNodeSpecsKnown } from "../../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, HomeStage, until, whyNoHomeStage } from "../../harness/mod.ts";
import { startNamespaceRelay } from "../../harness/namespace_relay.ts";
import { postgresService } from "./postgres_service.ts";
import { removeSegmentsAfterAll } from "./shared_memory.ts";
import { lacksDatabases, TOOLS } from "./tools.ts";

const OUTAGE_MS_MAX = 30 * SECOND;

async function canFailOver(owner: ClusterNode): Promise<boolean> {
  const { owned } = await owner.ask<NodeDataStatus>("dataStatus", "pg");
  if (owned?.copies.filter(({ state }) => state === "in sync").length !== 2) return false;
  expect(owned.unprotected).toEqual([]);
  const members = await owner.json<MemberStatus[]>(["consensus", "members", "--json"]);
  return members.filter(({ role }) => role !== "learner").length === 3;
}

async function deployDjango(vps: ClusterNode): Promise<void> {
  // The agent's user may be unable to enter the repository.
  const packages = join(vps.folder, "python");
  cpSync(join(TOOLS.django, "usr/lib/python3/dist-packages"), packages, {
    recursive: true,
    filter: (path) => !path.endsWith("/django/contrib"),
  });
  vps.write("shop/app.py", readFileSync(join(import.meta.dir, "django_app.py"), "utf8"));
  vps.write(
    "shop/cell.toml",
    `[cell]
command = ["/usr/bin/python3", "app.py"]
uses = ["pg"]
env = { PYTHONPATH = "${packages}" }
capsid = { read = ["${packages}"] }
[cell.http]`,
  );
  await vps.ok(["deploy", "./shop"]);
  await vps.ok(["deploy", "gateway", "--no-tokens"]);
}

removeSegmentsAfterAll();

test.skipIf(whyNoHomeStage() !== undefined || lacksDatabases())(
  "Django keeps every acknowledged row when PostgreSQL's machine is killed and its home deleted",
  async () => {
    await using stage = await HomeStage.start();
    const vps = stage.node("vps");
    const ann = stage.node("ann");
    await untilNodeSpecsKnown(stage.cluster.nodes);
    for (const [name, text] of Object.entries(postgresService())) ann.write(`pg/${name}`, text);
    await ann.ok(["deploy", "./pg"]);
    const { node } = await until(async () => (await ann.discover("pg"))[0], "its instance");
    if (node !== "ann") await ann.ok(["move", "pg", node, "ann"]);
    await deployDjango(vps);
    await until(() => canFailOver(ann), "three copies and three voters", 2 * MINUTE);
    await ann.ok(["exec", "pg", "--", "sh", "-ec", "echo by hand >note; sync note"]);
    const unix = join(vps.folder, "gateway.sock");
    await using _relay = await startNamespaceRelay(stage.network.namespacePath("vps"), [{
      from: { path: unix },
      to: { host: "127.0.0.1", port: 8080 },
    }]);

    const acknowledged: number[] = [];
    let sent = 0;
    let wanted = Infinity;
    const order = async (): Promise<boolean> => {
      const number = ++sent;
      const answer = fetch(`http://shop.localhost/orders/${number}`, { method: "POST", unix });
      if (await answer.then(({ ok }) => ok, () => false)) acknowledged.push(number);
      return acknowledged.length >= wanted;
    };
    const ordering = until(order, "orders after the failover", 3 * MINUTE);
    await until(() => acknowledged.length >= 20, "the first orders");
    const killedAtMs = performance.now();
    await stage.cutPower("ann");
    rmSync(ann.home, { recursive: true });
    // One answer may have been on its way.
    wanted = acknowledged.length + 2;
    await ordering;
    const outageMs = performance.now() - killedAtMs;
    console.log(`Django answered again after ${Math.round(outageMs)} ms`);
    expect(await (await fetch("http://shop.localhost/orders", { unix })).json()).toEqual(
      expect.arrayContaining(acknowledged),
    );
    expect(readFileSync(join(vps.home, "data/pg/note"), "utf8")).toBe("by hand\n");
    if (IS_SOAK) expect(outageMs).toBeLessThan(OUTAGE_MS_MAX);
  },
  8 * MINUTE,
);
