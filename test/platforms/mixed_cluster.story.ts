import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { ownPlatform, platformsOf } from "../../lib/package/mod.ts";
import type { FleetStatus, KeptService } from "../../lib/service/agent_api/mod.ts";
import { type ClusterNode, CommandMachine, lacksSsh, SshServer, TestCluster, until } from "../harness/mod.ts";
import { REQUIREMENTS, TOOLS } from "./tools.ts";

const UV = join(TOOLS, "bin/uv");
const INSTALL = ["install", "--no-index", `--find-links=${TOOLS}/wheels`, "--target=vendor", ...REQUIREMENTS];
const WITH_UV = [UV, "pip", ...INSTALL, "--python-version={python}", "--python-platform={python_platform}"];
const WITH_PIP = [join(TOOLS, "bin/pip"), ...INSTALL, "--no-compile", "--python-version={python}"];
const API = `import fastapi, pydantic
app = fastapi.FastAPI()
with open("starts.txt", "a") as file:
    file.write(str(pydantic.TypeAdapter(int).validate_python("VERSION")))
`;

describe.skipIf(ownPlatform() !== "linux-x64-glibc" || lacksTools(UV) || lacksSsh())("x64 and arm64", () => {
  const cleanup = new AsyncDisposableStack();
  let ann: ClusterNode, bob: ClusterNode, laptop: CommandMachine, env: Record<string, string>;

  beforeAll(async () => {
    // The cluster knows only the label of a node that is down, so this one passes for a board.
    const board = { node: ['labels = { arch = "arm64" }'] };
    const cluster = cleanup.use(await TestCluster.start({ ann: {}, bob: {}, board }));
    ann = cluster.node("ann");
    bob = cluster.node("bob");
    const nodes = async (): Promise<FleetStatus["nodes"]> => (await ann.call<FleetStatus>("nucleus", "fleet")).nodes;
    await until(async () => (await nodes()).filter(({ canKeep }) => canKeep).length === 3, "ann to know the labels");
    await cluster.node("board").ok(["down"]);
    await until(async () => (await nodes()).some(({ isLive }) => !isLive), "ann to miss the board");
    laptop = cleanup.use(new CommandMachine());
    env = { ...cleanup.use(SshServer.of(ann)).env, CELL_REMOTE: "vps", UV_NO_CACHE: "1" };
  });
  afterAll(() => cleanup.disposeAsync());

  async function deploy(...words: string[]): Promise<string> {
    const { exit, stderr } = await laptop.cell(["deploy", ...words], { env });
    expect(exit, stderr).toBe(0);
    return stderr;
  }

  async function packageOn(node: ClusterNode, service: string): Promise<string> {
    return join(node.home, "packages", (await ann.call<KeptService>("nucleus", "kept", service)).releases[0]!.package);
  }

  test("FastAPI with pydantic gets arm64 wheels from an x64 laptop, and each node runs its own part", async () => {
    for (const [version, install] of [WITH_UV, WITH_PIP].entries()) {
      laptop.write("api/main.py", API.replace("VERSION", String(version)));
      laptop.write(
        "api/cell.toml",
        `[cell]\ncommand = ["python3", "-m", "uvicorn", "main:app", "--port", "{port}"]\nfiles = ["vendor"]
build = ${JSON.stringify([install])}\nenv = { PYTHONPATH = "vendor" }\n[cell.http]`,
      );
      const said = await deploy("api", "--keep", "1", "--where", "node!=ann", "--observe", "0");
      expect(said).toContain("building for linux-arm64-glibc (board)");
      const cwd = await packageOn(bob, "api");
      const modules = [...new Bun.Glob("**/_pydantic_core*.so").scanSync({ cwd, absolute: true })].sort();
      expect(modules.flatMap((path) => platformsOf(readFileSync(path))))
        .toEqual(["linux-arm64-glibc", "linux-x64-glibc"]);
    }
    await ann.ok(["rollback", "api"]);
    expect(readFileSync(join(bob.home, "data/api/starts.txt"), "utf8")).toBe("010");
    expect(readdirSync(join(laptop.folder, "api")).sort()).toEqual(["cell.toml", "main.py"]);
  });

  test("the services of an application share each run, and data moves to another node", async () => {
    const build = [["sh", "-c", "echo once >> ../runs"], ["sh", "-c", "echo {arch} | tee arch >> ../runs"]];
    const settings = `[cell]\nsource = ".."\nbuild = ${JSON.stringify(build)}
command = ["sh", "-c", "cat arch >> seen; exec sleep 1000"]\n`;
    laptop.write("shop/cell.toml", '[app]\nname = "shop"');
    laptop.write("shop/mailer/cell.toml", settings);
    laptop.write("shop/ledger/cell.toml", `${settings}[cell.data]\ncopies = 2`);
    await deploy("shop");
    expect(readFileSync(join(laptop.folder, "runs"), "utf8")).toBe("once\narm64\nx64\n");
    const [from, to] = (await ann.discover("ledger"))[0]!.node === "ann" ? [ann, bob] : [bob, ann];
    await ann.ok(["move", "ledger", from.name, to.name]);
    await until(() => readFileSync(join(to.home, "data/ledger/seen"), "utf8") === "x64\nx64\n", "the second start");
  });
});
