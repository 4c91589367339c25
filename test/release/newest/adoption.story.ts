/** The cluster adopts the services that nodes have as their own. `upgrade_command.story.ts` does that under load. */
import { describe, expect, setDefaultTimeout, test } from "bun:test";
import { closeSync, copyFileSync, mkdirSync, openSync, rmSync } from "node:fs";
import { join } from "node:path";
import { tryLockExclusive } from "../../../lib/host/sys/mod.ts";
import { untilNodeSpecsKnown } from "../../cluster/fleet/hello_fixture.ts";
import { BINARY, ClusterNode, TestCluster, until } from "../../harness/mod.ts";
import {
  deployTelling,
  setToken,
  startsOf,
  tellingSource,
  untilAdopted,
  untilNotAdopted,
} from "../fixtures/adopted_services.ts";
import { PATIENT_NODE } from "../fixtures/patient_node.ts";
import { BUILD_MS_MAX, releasedBinary, whyNoReleasedBinary } from "../fixtures/released_binary.ts";

setDefaultTimeout(BUILD_MS_MAX);

/** The last release in which a service without placement was its node's own. */
const RELEASE = "42dcd9bb9";

/** Replaces the agent alone, so that any restart of an instance is the adoption's. */
async function switchAgent(node: ClusterNode, binary: string): Promise<void> {
  await node.killAgent();
  node.command = [binary];
  await node.up();
}

describe.concurrent.skipIf(whyNoReleasedBinary(RELEASE) !== undefined)("services of 0.4.0", () => {
  test("stay stopped, asleep, autoscaled and beside their old species, also after a crash before the marks", async () => {
    await using ann = new ClusterNode("ann", { ...PATIENT_NODE, command: [await releasedBinary(RELEASE)] });
    await ann.up();
    await deployTelling(ann, "stopped", "one");
    await ann.ok(["stop", "stopped"]);
    await deployTelling(ann, "asleep", "one");
    await ann.ok(["scale", "asleep", "0"]);
    await deployTelling(ann, "scaled", "one", "--min", "1", "--max", "3", "--env", "COLOR=red");
    await deployTelling(ann, "species", "one", "--env", "COLOR=red");
    await ann.deploy("species", tellingSource("two", "export const more = (): number => 1;"), ["--parallel"]);
    const names = ["asleep", "scaled", "species", "stopped"];
    const state = async () => ({
      services: (await ann.status()).services.map(({ name, state, maxReplicas, releases }) => (
        { name, state, maxReplicas, species: releases.map(({ species }) => species) }
      )),
      pids: (await ann.ask<{ pid: number }[]>("instances")).map(({ pid }) => pid),
      starts: names.map((name) => startsOf(ann, name)),
    });
    await until(async () => (await state()).pids.length === 3, "asleep and stopped to have no instance");
    const before = await state();
    const files = ["state.db", "state.db-wal"].map((name) => join(ann.home, name));
    await ann.killAgent();
    for (const file of files) copyFileSync(file, `${file}.unmarked`);
    ann.command = [BINARY];
    await ann.up();
    const adopted = () => Promise.all(names.map(async (name) => (await untilAdopted(name, ann)).releases));
    const releases = await adopted();
    expect(await state()).toEqual(before);
    expect(await untilAdopted("scaled", ann)).toMatchObject({ minReplicas: 1, maxReplicas: 3 });

    await ann.killAgent();
    rmSync(`${files[0]}-shm`, { force: true });
    for (const file of files) copyFileSync(`${file}.unmarked`, file);
    await ann.up();
    expect(await adopted()).toEqual(releases);
    expect(await state()).toEqual(before);
    expect(await ann.call<string>("asleep", "tell")).toBe("one");
    await ann.ok(["restart", "stopped"]);
    await ann.ok(["restart", "species"]);
    expect(await ann.call<string>("species", "tell")).toBe("two red");
  });

  test("stop the upgrade if two nodes differ, and wait for a node that is off or may be put back", async () => {
    const old = await releasedBinary(RELEASE);
    const options = { ...PATIENT_NODE, command: [old] };
    await using cluster = await TestCluster.start({ ann: options, bob: options });
    const [ann, bob] = cluster.nodes as [ClusterNode, ClusterNode];
    await untilNodeSpecsKnown(cluster.nodes);
    await Promise.all(cluster.nodes.map(async (node) => {
      await deployTelling(node, "hello", node.name, "--env", `COLOR=color-of-${node.name}`, "--env", "SIZE=same");
      await setToken(node, "hello", `token-of-${node.name}`);
    }));
    const { exit, stdout, stderr } = await ann.cell(["upgrade"], { command: [BINARY] });
    expect([exit, stderr.match(/^.*- hello .*/gm)?.map((line) => line.trim())], stderr).toEqual([1, [
      "- hello has other code on ann than on bob: cell deploy SOURCE --on NODE",
      "- hello has another variable COLOR on ann than on bob: cell deploy SOURCE --env-file FILE --on NODE",
      "- hello has another secret TOKEN on ann than on bob: cell secret set hello TOKEN --on NODE",
    ]]);
    expect(stdout + stderr).not.toMatch(/-of-|sending the binary/);
    await deployTelling(ann, "hello", "ann", "--env", "COLOR=color-of-ann", "--env", "SIZE=same", "--on", "bob");
    await ann.ok(["secret", "set", "hello", "TOKEN", "--on", "bob"], { stdin: "token-of-ann" });

    await switchAgent(ann, BINARY);
    await cluster.untilAgreed();
    for (const [node, binary, name] of [[ann, old, "left"], [bob, BINARY, "right"], [ann, BINARY, "new"]] as const) {
      await node.ok(["deploy", node.write(`${name}.ts`, tellingSource(name)), "--on", node.name], {
        command: [binary],
      });
    }
    await bob.ok(["down"]);
    const held = await ann.cell(["upgrade"]);
    expect(held).toMatchObject({ exit: 1, stderr: expect.stringContaining("waits for the upgrade of bob") });
    const health = await ann.cell(["health"]);
    expect(health.stdout + health.stderr).toContain("waits for the upgrade of bob");

    // The guard of an upgrade holds this lock for as long as it may put the node back.
    mkdirSync(join(bob.home, "upgrade"), { recursive: true });
    const lock = openSync(join(bob.home, "upgrade/lock"), "w");
    expect(tryLockExclusive(lock)).toBe(true);
    bob.command = [BINARY];
    await bob.up();
    await cluster.untilAgreed();
    await untilNotAdopted(bob, "waits for the upgrade of bob");
    expect(await bob.call<string>("right", "tell")).toBe("right");
    await switchAgent(bob, old);
    for (const node of cluster.nodes) expect(await node.ask("fleet")).toMatchObject({ services: [] });

    await until(async () => (await bob.status()).services.every(({ state }) => state === "up"), "the services of bob");
    const starts = () => cluster.nodes.map((node) => startsOf(node, "hello"));
    const before = starts();
    await switchAgent(bob, BINARY);
    closeSync(lock);
    await untilAdopted("hello", ann, bob);
    for (const [name, node] of [["left", ann], ["right", bob], ["new", ann]] as const) await untilAdopted(name, node);
    expect(starts()).toEqual(before);
    expect(await bob.call<string>("hello", "tell")).toBe("ann color-of-ann token-of-ann");
  });
});

test.concurrent("a node that joins adds itself to the same service, and keeps one that differs", async () => {
  await using cluster = TestCluster.ofHomes({ ann: PATIENT_NODE, bob: PATIENT_NODE });
  const [ann, bob] = cluster.nodes as [ClusterNode, ClusterNode];
  await Promise.all(cluster.nodes.map(async (node) => {
    await node.up();
    await deployTelling(node, "same", "one", "--env", "COLOR=red");
    await deployTelling(node, "other", node.name);
  }));
  await bob.join(await ann.token());
  await untilAdopted("same", ann, bob);
  await untilNotAdopted(bob, "it has other code on ann");
  expect(cluster.nodes.flatMap((node) => [startsOf(node, "same"), startsOf(node, "other")])).toEqual([1, 1, 1, 1]);
  await deployTelling(bob, "other", "ann");
  await untilAdopted("other", ann, bob);
});

test.concurrent("a deploy on a node that has left is not undone when the node joins again", async () => {
  await using cluster = await TestCluster.start({ ann: PATIENT_NODE, bob: PATIENT_NODE });
  const [ann, bob] = cluster.nodes as [ClusterNode, ClusterNode];
  await untilNodeSpecsKnown(cluster.nodes);
  await deployTelling(bob, "hello", "one", "--env", "COLOR=red");
  await setToken(bob, "hello", "sesame");
  await untilAdopted("hello", bob);
  await bob.ok(["leave"]);
  await deployTelling(bob, "hello", "two");
  const before = startsOf(bob, "hello");
  await bob.join(await ann.token());
  await untilAdopted("hello", bob);
  await cluster.untilAgreed();
  expect([await bob.call<string>("hello", "tell"), startsOf(bob, "hello")]).toEqual(["two red sesame", before]);
  await ann.ok(["rollback", "hello"]);
  expect(await bob.call<string>("hello", "tell")).toBe("one red sesame");
});
