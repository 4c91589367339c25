import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { sum } from "../../../lib/base/mod.ts";
import { until } from "../../../test/harness/mod.ts";
import { busyboxImage, startRegistry } from "../../../test/images/kit/mod.ts";
import { AgentHome, type Case, compare, skipsWithout, takeTurns } from "../../harness/mod.ts";
import { cpuClockOf, withDescendants } from "../read_process_costs.ts";
import { Podman } from "./podman.ts";

const ROUNDS = { warmUps: 1, rounds: 11 };
const TOOLS = ["podman", "runc", "busybox", "skopeo", "docker-registry"];

/**
 * The image's share is the CPU time of a start less that of the same program without an image. podman's time lacks a network
 * and its detached monitor, so the comparison favours podman.
 */
export const imageStart: Case = {
  name: "image-start",
  summary: `the CPU time of starting an image, beside rootless podman (needs ${TOOLS.join(", ")})`,
  needsBinary: true,
  async measure(context) {
    if (TOOLS.some((tool) => skipsWithout(context, tool))) return [];
    const layout = busyboxImage(context.resources.temporaryDirectory());
    const home = await AgentHome.up(context);
    const programs = {
      image: `image = "oci:${layout}"`,
      plain: 'command = ["busybox", "httpd", "-f", "-p", "{host}:{port}"]',
    };
    for (const [name, line] of Object.entries(programs)) {
      const folder = context.resources.temporaryDirectory();
      writeFileSync(join(folder, "cell.toml"), `[cell]\nname = "${name}"\n${line}\n[cell.http]\n`);
      await home.cell("deploy", folder, "--min", "0");
      await home.cell("scale", name, "0");
    }
    await using podman = new Podman(context.resources);
    await using registry = await startRegistry();
    const name = await registry.push(layout, "public/httpd");
    await podman.run("pull", "--tls-verify=false", name);
    const { image, plain, reference } = await takeTurns(ROUNDS, {
      image: () => startCpuMs(home, "image"),
      plain: () => startCpuMs(home, "plain"),
      async reference(): Promise<number> {
        const { cpuMs } = await podman.run("run", "--detach", "--pull=never", "--network=none", name);
        await podman.run("rm", "--all", "--force", "--time=0");
        return cpuMs;
      },
    });
    const about = { unit: "ms", reference: "rootless podman" };
    const share = image.map((cpuMs, round) => cpuMs - plain[round]!);
    return [
      compare({ ours: share, reference }, {
        ...about,
        metric: "CPU time that an image adds to a start",
        target: { ratioMax: 0.25 },
      }),
      compare({ ours: image, reference }, { ...about, metric: "the whole start, with agent and worker" }),
    ];
  },
};

/** The CPU time of the agent and its descendants until an instance is up. Stops the instance again. */
async function startCpuMs(home: AgentHome, service: string): Promise<number> {
  const agent = await home.agentPid();
  const usedMs = (): number => sum(withDescendants([agent]).map((pid) => cpuClockOf(pid)()));
  const beforeMs = usedMs();
  await home.cell("scale", service, "1");
  await home.pidsUp(1);
  const cpuMs = usedMs() - beforeMs;
  await home.cell("scale", service, "0");
  await until(() => withDescendants([agent]).length === 1, "the instance to end");
  return cpuMs;
}
