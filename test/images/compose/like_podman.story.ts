/** Compose projects give the same answers under podman-compose, and after `cell import` on three nodes. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { lacksTools } from "../../../lib/base/testing/mod.ts";
import { untilNodeSpecsKnown } from "../../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, TestCluster, until } from "../../harness/mod.ts";
import { busyboxImage, debianImage, lacksDebianImages, lacksPodman, Podman } from "../kit/mod.ts";
import { COMPOSE_FOLDER, type ComposeProject, PROJECTS, TRAEFIK_FOLDER } from "./projects.ts";

const GATEWAY = "http://127.0.0.1:8080";
const COMPOSE = join(COMPOSE_FOLDER, "bin/podman-compose");
const TRAEFIK = join(TRAEFIK_FOLDER, "env/bin/traefik");
const isSkipped = lacksPodman() || lacksDebianImages() ||
  lacksTools("bwrap", "busybox", COMPOSE, TRAEFIK, "/usr/lib/podman/aardvark-dns");

let cluster: TestCluster;
let ann: ClusterNode;
let podman: Podman;
let images: Record<string, string>;

function traefikImage(folder: string): string {
  // It names the C library's loader, although it loads no library.
  const [loader] = /\/\S*ld-linux\S+/.exec(Bun.spawnSync(["ldd", "/bin/sh"]).stdout.toString())!;
  const layer = Object.entries({ traefik: TRAEFIK, [loader.slice(1)]: loader })
    .map(([path, source]) => ({ path, content: readFileSync(source), mode: 0o755 }));
  return busyboxImage(folder, { layers: [layer], config: { Entrypoint: ["/traefik"], Cmd: [] } });
}

function expectedOf({ probes = [], site }: ComposeProject): string[] {
  return [...probes.map(([, , output]) => output), ...site ? [site.page] : []];
}

async function underPodman(folder: string, project: ComposeProject): Promise<string[]> {
  const { probes = [], site, awaited } = project;
  const compose = (...args: string[]): Promise<string> => podman.compose(COMPOSE, folder, ...args);
  const succeeds = (work: Promise<unknown>): Promise<boolean> => work.then(() => true, () => false);
  const containerOf = async (service: string): Promise<string> =>
    (await podman.ok("ps", "--quiet", "--filter", `label=com.docker.compose.service=${service}`)).trim();
  if (awaited !== undefined) {
    await compose("up", "--detach", awaited);
    await until(async () => await succeeds(podman.ok("healthcheck", "run", await containerOf(awaited))), awaited);
  }
  // podman 4.3 cannot start a chain of dependencies whose first container runs already.
  await compose("up", "--detach", ...awaited === undefined ? [] : ["--no-deps"]);
  const scripts = [...probes, ...site ? [[site.from, `wget -qO- ${site.url}`]] : []];
  let answers: string[] = [];
  // podman-compose returns before the programs listen.
  await until(async () => {
    answers = await Promise.all(
      scripts.map(async ([service, script]) =>
        await podman.ok("exec", await containerOf(service!), "sh", "-c", script!).catch(String)
      ),
    );
    return Bun.deepEquals(answers, expectedOf(project));
  }, () => `podman's answers, which are ${JSON.stringify(answers)}`);
  await podman.removeAll();
  return answers;
}

/** Names the test's images in place of a registry's, and puts neighbouring services on different nodes. */
function spread(folder: string): void {
  for (const [index, service] of readdirSync(join(folder, "cells")).sort().entries()) {
    const file = join(folder, "cells", service, "cell.toml");
    const text = readFileSync(file, "utf8").replace(/"localhost\/(\w+)"/g, (_, name) => `"oci:${images[name]}"`);
    const where = `[cell.cluster]\nwhere = ["node=${cluster.nodes[index % cluster.nodes.length]!.name}"]\n`;
    writeFileSync(file, `${text}\n${where}`);
  }
}

async function underCell(folder: string, { probes = [], site }: ComposeProject): Promise<string[]> {
  await ann.ok(["import", folder]);
  spread(folder);
  await ann.ok(["secret", "import", folder]);
  await ann.ok(["deploy", folder]);
  const answers = [];
  for (const [service, script] of probes) {
    answers.push((await ann.ok(["exec", service, "--", "sh", "-c", script])).stdout);
  }
  if (site) answers.push(await (await fetch(GATEWAY, { headers: { host: `${site.service}.localhost` } })).text());
  await ann.ok(["rm", folder, "--yes"]);
  return answers;
}

describe.skipIf(isSkipped)("beside podman-compose", () => {
  beforeAll(async () => {
    cluster = await TestCluster.start({ ann: {}, bob: {}, cid: {} });
    ann = cluster.node("ann");
    await untilNodeSpecsKnown(cluster.nodes);
    await ann.ok(["deploy", "gateway", "--no-tokens"]);
    const busybox = busyboxImage(join(ann.folder, "busybox"));
    images = {
      busybox,
      traefik: traefikImage(join(ann.folder, "traefik")),
      nginx: debianImage("nginx"),
      php: debianImage("php"),
      postgres: debianImage("postgres"),
    };
    podman = await Podman.start();
    podman.serveDockerSocket();
    for (const [name, image] of Object.entries(images)) await podman.load(name, image);
  });
  afterAll(async () => {
    await podman[Symbol.asyncDispose]();
    await cluster[Symbol.asyncDispose]();
  });

  test.each(Object.entries(PROJECTS))("%s", async (name, project) => {
    for (const [file, text] of Object.entries(project.files)) ann.write(`${name}/${file}`, text);
    const folder = join(ann.folder, name);
    const [expected, found] = await Promise.all([underPodman(folder, project), underCell(folder, project)]);
    expect(found).toEqual(expected);
  });
});
