/** The application `shop` with a database from `cell add`, and the load of its customers. */
import { expect } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import type { NodeDataStatus } from "../../lib/service/agent_api/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, type Finished, TestCluster, until } from "../harness/mod.ts";
import { Running } from "../harness/running_process.ts";
import { startRegistry, type TestRegistry } from "../images/kit/mod.ts";
import { lacksImages, useStandIn } from "../import/add/images.ts";

/** It logs in anew for each call, so that a wrong password fails the very next one. */
const WEB = `export async function query(text: string): Promise<string> {
  return await ask(url(), text);
}
export async function logsIn(password: string): Promise<boolean> {
  const text = process.env.REDIS_URL ? "PING" : "SELECT 1";
  return await ask(Object.assign(new URL(url()), { password }).href, text).then(() => true, () => false);
}
async function ask(url: string, text: string): Promise<string> {
  if (process.env.REDIS_URL) {
    const redis = new Bun.RedisClient(url, { autoReconnect: false });
    const [command, ...words] = text.split(" ");
    return String(await redis.send(command!, words).finally(() => redis.close()));
  }
  await using sql = new Bun.SQL(url, { max: 1, connectionTimeout: 120 });
  return String((await sql.unsafe(text).values())[0]);
}
export function url(): string {
  return process.env.DATABASE_URL ?? process.env.REDIS_URL!;
}`;

/** Whether tests are skipped because `Shop` lacks a tool. */
export function lacksShop(): boolean {
  return lacksImages() || lacksTools("pgbench");
}

/** Work that goes on until `end`, which expects that none of it has failed, and returns how much was done. */
export interface Load extends AsyncDisposable {
  end(): Promise<number>;
}

/** The services `shop` and `shop-postgres`, or another database, in a cluster of their own. */
export class Shop implements AsyncDisposable {
  /** The node at which the commands run. */
  readonly node: ClusterNode;
  /** The application's folder. */
  readonly folder: string;

  private constructor(
    readonly cluster: TestCluster,
    readonly registry: TestRegistry,
    private readonly owned: AsyncDisposableStack,
  ) {
    this.node = cluster.nodes[0]!;
    this.folder = join(this.node.folder, "shop");
  }

  /**
   * Deploys it, and waits for the copies of its data. `edit` may change the files before that.
   * `image` names one of `IMAGE_RECIPES`, with a colon.
   */
  static async start(nodes: number, image = "postgres:18", edit?: (shop: Shop) => void): Promise<Shop> {
    await using starting = new AsyncDisposableStack();
    const registry = starting.use(await startRegistry());
    const cluster = starting.use(await TestCluster.start(nodes));
    if (nodes > 1) await untilNodeSpecsKnown(cluster.nodes);
    const owned = new AsyncDisposableStack();
    const shop = new Shop(cluster, registry, owned);
    const [kind] = image.split(":") as [string];
    shop.node.write("shop/index.ts", WEB);
    await shop.ok(["add", kind]);
    shop.edit(`cells/${kind}/cell.toml`, (text) => text.replace(/^image = .*/m, `image = "${image}"`));
    edit?.(shop);
    await useStandIn(registry, join(shop.folder, "cells", kind, "cell.toml"));
    await shop.ok(["deploy", "."]);
    await shop.untilCopied(`shop-${kind}`);
    owned.use(starting.move());
    return shop;
  }

  /** Runs `cell` in the application's folder. */
  cell(args: string[], stdin = ""): Promise<Finished> {
    return this.node.cell(args, { cwd: this.folder, stdin });
  }

  /** Like `cell`, and throws unless the command succeeds. */
  ok(args: string[], stdin = ""): Promise<Finished> {
    return this.node.ok(args, { cwd: this.folder, stdin });
  }

  /** Changes a file of the application. */
  edit(path: string, change: (text: string) => string): void {
    writeFileSync(join(this.folder, path), change(readFileSync(join(this.folder, path), "utf8")));
  }

  /** Returns the first row of a statement that the service `shop` runs, with commas between its values. */
  query(text: string, ...options: string[]): Promise<string> {
    return this.node.call("shop", "query", JSON.stringify(text), ...options);
  }

  /** Whether the database lets the service `shop` in with this password. */
  logsIn(password: string): Promise<boolean> {
    return this.node.call("shop", "logsIn", JSON.stringify(password));
  }

  /** The URL with which the service `shop` logs in. */
  async url(...options: string[]): Promise<URL> {
    return new URL(await this.node.call<string>("shop", "url", ...options));
  }

  /** Waits until all other nodes have the data of a service, and returns its owner. */
  untilCopied(service: string): Promise<ClusterNode> {
    const ownerInSync = async (): Promise<ClusterNode | undefined> => {
      const [instance] = await this.node.discover(service);
      if (instance === undefined) return undefined;
      const owner = this.cluster.node(instance.node);
      const { owned } = await owner.ask<NodeDataStatus>("dataStatus", service);
      const inSync = owned?.copies.filter(({ state }) => state === "in sync").length ?? 0;
      return inSync === this.cluster.nodes.length - 1 ? owner : undefined;
    };
    return until(ownerInSync, `the copies of ${service}`, 3 * MINUTE);
  }

  /** Calls `query` with one statement, again and again. */
  startRequests(text = "SELECT 1", ...options: string[]): Load {
    const failures: string[] = [];
    let count = 0;
    let isOver = false;
    const running = (async () => {
      for (; !isOver; count++) await this.query(text, ...options).catch((error: Error) => failures.push(error.message));
    })();
    const stop = (): Promise<void> => (isOver = true, running);
    return {
      async end(): Promise<number> {
        await stop();
        expect(failures).toEqual([]);
        return count;
      },
      [Symbol.asyncDispose]: stop,
    };
  }

  /** Fills pgbench's tables, and runs its transactions on two connections. Each adds a row to `pgbench_history`. */
  async startPgbench(): Promise<Load> {
    await using starting = new AsyncDisposableStack();
    await this.ok(["exec", "shop-postgres", "--", "pgbench", "-U", "postgres", "-iq", "-I", "dtGp", "postgres"]);
    const forward = starting.adopt(this.node.start(["forward", "shop-postgres"]), (one) => one.kill());
    await forward.until(() => forward.stdout.endsWith("\n"), "the forwarded port");
    const url = await this.url();
    url.host = forward.stdout.trim();
    const command = ["pgbench", "--client=2", "--rate=20", "--time=3600", "--progress=1", url.href];
    const options = { cwd: this.folder, env: { PATH: process.env["PATH"] ?? "" } };
    const pgbench = starting.adopt(new Running(command, options), (one) => one.kill());
    await pgbench.until(() => pgbench.stderr.includes("progress:"), "pgbench's first transactions");
    const started = starting.move();
    return {
      async end(): Promise<number> {
        // pgbench ends its --time with this signal.
        pgbench.signal("SIGALRM");
        expect(await pgbench.exited(), pgbench.stderr).toBe(0);
        expect(pgbench.stdout).toContain("number of failed transactions: 0 ");
        return Number(/actually processed: (\d+)/.exec(pgbench.stdout)![1]);
      },
      [Symbol.asyncDispose]: () => started.disposeAsync(),
    };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.owned.disposeAsync();
  }
}
