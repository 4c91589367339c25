import { readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { assert } from "../../../lib/base/mod.ts";
import { syncFileSystem } from "../../../lib/host/sys/mod.ts";
import { platformOf } from "../../../lib/image/format/mod.ts";
import { debianImage, installDebianImages, startRegistry } from "../../../test/images/kit/mod.ts";
import { type Case, compare, type Measurement, skipsWithout, takeTurns, type Target } from "../../harness/mod.ts";
import { Podman } from "./podman.ts";
import { type RunCosts, timedRun } from "./timed_run.ts";

const ROUNDS = { warmUps: 1, rounds: 7 };
const TOOLS = ["podman", "runc", "umoci", "skopeo", "docker-registry"];

/** Cell's side is the child that an agent starts for a pull. Both sides start with an empty store and a synced disk. */
export const imagePull: Case = {
  name: "image-pull",
  summary: `pulling and unpacking PostgreSQL, beside rootless podman (needs ${TOOLS.join(", ")})`,
  needsBinary: true,
  async measure(context) {
    if (TOOLS.some((tool) => skipsWithout(context, tool))) return [];
    await installDebianImages();
    await using registry = await startRegistry();
    await using podman = new Podman(context.resources);
    const reference = await registry.push(debianImage("postgres"), "public/postgres", ["--preserve-digests"]);
    const { digest } = JSON.parse(readFileSync(join(debianImage("postgres"), "index.json"), "utf8")).manifests[0];
    const job = JSON.stringify({ digest, reference, platforms: [platformOf()], needsRoot: true });
    const home = context.resources.temporaryDirectory();
    const samples = await takeTurns(ROUNDS, {
      async ours(): Promise<RunCosts> {
        rmSync(join(home, "images"), { recursive: true, force: true });
        syncFileSystem(home);
        const costs = await timedRun([context.binary, "__image"], { CELL_HOME: home }, `${job}\n`);
        assert(readdirSync(join(home, "images/v1/roots")).length === 1, "the image is unpacked");
        return costs;
      },
      async podman(): Promise<RunCosts> {
        await podman.run("rmi", "--all");
        syncFileSystem(home);
        return await podman.run("pull", "--quiet", "--tls-verify=false", reference);
      },
    });
    const row = (key: keyof RunCosts, metric: string, unit: string, target?: Target): Measurement =>
      compare(
        { ours: samples.ours.map((costs) => costs[key]), reference: samples.podman.map((costs) => costs[key]) },
        { metric, unit, reference: "rootless podman", ...target && { target } },
      );
    return [
      row("ms", "pull and unpack", "ms", { ratioMax: 1 }),
      row("cpuMs", "its CPU time", "ms"),
      row("mib", "its peak of memory", "MiB", { valueMax: 100 }),
    ];
  },
};
