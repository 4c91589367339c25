import { expect, jest, test } from "bun:test";
import { existsSync } from "node:fs";
import { MINUTE } from "../../base/mod.ts";
import { stateFile } from "../../host/home/mod.ts";
import { packagePath } from "../../package/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { StateStore } from "../../state/mod.ts";
import type { Supervisor } from "../supervisor/mod.ts";
import type { LocalRoles } from "./local_roles.ts";
import { LocalServices } from "./local_services.ts";
import type { ClusterSites } from "./local_sites.ts";
import type { SealedPort } from "./sealed_port.ts";
import { samplePackage } from "./testing/sample_package.ts";

/** A node with one package, which the cluster needs at first. Its clock is virtual. */
class PruningNode implements AsyncDisposable {
  readonly #home = new TestHome();
  readonly #package = samplePackage();
  readonly #store = StateStore.open(stateFile());
  spared: string[] | undefined = [this.#package];
  readonly local = new LocalServices(this.#store, {} as Supervisor, {} as LocalRoles, {
    sealed: () => ({ prune: () => {} }) as SealedPort,
    clusterSites: () => ({}) as ClusterSites,
    sparedPackages: () => this.spared,
    replacedPackages: () => [],
    pruneImages: () => Promise.resolve(false),
    announce: () => Promise.resolve(),
    log: () => {},
  });

  constructor() {
    jest.useFakeTimers();
  }

  async hasPackageAfter(minutes: number): Promise<boolean> {
    for (let minute = 0; minute < minutes; minute++) {
      await this.local.pruningDone();
      jest.advanceTimersByTime(1 * MINUTE);
    }
    await this.local.pruningDone();
    return existsSync(packagePath(this.#package));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.local.close();
    jest.useRealTimers();
    this.#store.close();
    await this.#home[Symbol.asyncDispose]();
  }
}

test("a package that is never deployed stays for an hour, and is removed without a further change", async () => {
  await using node = new PruningNode();
  node.spared = [];
  await node.local.makeRoom();
  expect([await node.hasPackageAfter(59), await node.hasPackageAfter(62)]).toEqual([true, false]);
});

test("a package that a trial's end sets free is removed, although an earlier timer was due during the trial", async () => {
  await using node = new PruningNode();
  node.local.prune();
  await node.hasPackageAfter(59);
  node.local.prune();
  expect(await node.hasPackageAfter(2)).toBe(true);
  node.spared = [];
  expect(await node.hasPackageAfter(120)).toBe(false);
});

test("pruning waits until the cluster's needs are known", async () => {
  await using node = new PruningNode();
  node.spared = undefined;
  node.local.prune();
  expect(await node.hasPackageAfter(121)).toBe(true);
  node.spared = [];
  expect(await node.hasPackageAfter(60)).toBe(false);
});

test("no timer stays when all packages are needed, or when the agent ends", async () => {
  await using node = new PruningNode();
  node.local.prune();
  expect([await node.hasPackageAfter(61), jest.getTimerCount()]).toEqual([true, 0]);
  node.local.prune();
  node.local.close();
  await node.local.pruningDone();
  expect(jest.getTimerCount()).toBe(0);
});
