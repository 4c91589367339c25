import { expect } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { git } from "../../../../lib/registry/git/testing/mod.ts";
import { type ClusterNode, TestCluster } from "../../../harness/mod.ts";
import type { StoredThing } from "./check_interface.ts";

interface Published {
  release: number;
  package: string;
  authority: string;
  isNew: boolean;
}

const ledger = (balance: number): string => `export const balance = (): number => ${balance};`;
const shop = (price: number): string => `
import { balance } from "cell:ledger";
export async function total(): Promise<number> { return ${price} + await balance(); }
`;

function publish(node: ClusterNode, service: string, source: string, mirror: string): Promise<Published> {
  node.write(`${service}/index.ts`, source);
  return node.json(["registry", "publish", `./${service}`, "--mirror", mirror, "--json"]);
}

/** The signed lines of an author in a mirror. */
function historyIn(mirror: string, authority: string): string[] {
  const paths = git(mirror, "ls-tree", "-r", "--name-only", "main", "authors").split("\n");
  const path = paths.find((path) => path.includes(authority.slice(-16)));
  return git(mirror, "show", `main:${path}`).split("\n");
}

/** `registry/`, `keys/registry-*`, an installed package, a git mirror, and a project's `cell.lock`. */
export const registry: StoredThing = {
  title: "the registry has its keys, trust, installed release and cell.lock, builds the same bytes, and publishes on",
  async make(node, released) {
    const mirror = join(node.folder, "mirror.git");
    git(node.folder, "init", "--quiet", "--bare", mirror);
    await using authors = TestCluster.ofHomes({ alice: { command: [released] } });
    const ledger1 = await publish(authors.node("alice"), "ledger", ledger(1), mirror);
    await node.ok(["registry", "trust", "alice", ledger1.authority, "--mirror", mirror]);
    const project = { cwd: join(node.folder, "shop") };
    node.write("shop/index.ts", shop(10));
    node.write("shop/cell.toml", `[cell]\nledger = { authority = "${ledger1.authority}", mirrors = ["${mirror}"] }\n`);
    await node.ok(["registry", "install"], project);
    const shop1 = await publish(node, "shop", shop(10), mirror);
    // Only cell.lock keeps the project from this release.
    const ledger2 = await publish(authors.node("alice"), "ledger", ledger(2), mirror);

    const look = async () => ({
      keys: await node.json<object>(["registry", "key", "show", "--json"]),
      trusted: await node.json<object[]>(["registry", "trust", "--json"]),
      lock: readFileSync(join(project.cwd, "cell.lock"), "utf8"),
    });
    const before = await look();
    const history = historyIn(mirror, shop1.authority);
    expect(before.lock).toContain(`ledger ${ledger1.authority} 1 ${ledger1.package}`);

    return async () => {
      expect(await node.call<number>("ledger", "balance")).toBe(1);
      await node.ok(["registry", "install"], project);
      expect(await look()).toMatchObject(before);

      const verify = (service: string) => node.json<object>(["registry", "verify", service, "--json"]);
      expect(await verify("shop")).toMatchObject({ release: 1, package: shop1.package });
      expect(await verify("alice/ledger")).toMatchObject({ release: 2, package: ledger2.package });

      const shop2 = await publish(node, "shop", shop(20), mirror);
      expect(shop2).toMatchObject({ release: 2, isNew: true, authority: shop1.authority });
      const longer = historyIn(mirror, shop1.authority);
      expect(longer.slice(0, -1)).toEqual(history);

      // A node of the old binary accepts the longer history, and runs the package that this binary has built.
      await using users = TestCluster.ofHomes({ bob: { command: [released] } });
      const bob = users.node("bob");
      await bob.up();
      await bob.ok(["registry", "trust", "carol", shop1.authority, "--mirror", mirror]);
      await bob.ok(["registry", "install", "carol/shop"]);
      expect(await bob.call<number>("shop", "total")).toBe(20 + await bob.call<number>("ledger", "balance"));
    };
  },
};
