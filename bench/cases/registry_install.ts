import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { GitServer } from "../../lib/registry/git/testing/mod.ts";
import {
  AgentHome,
  bulkyCode,
  type Case,
  type CaseContext,
  ClusterHome,
  compare,
  installMs,
  installPeers,
  PEERS_DIRECTORY,
  publishCode,
  PUBLISHED,
  takeTurns,
} from "../harness/mod.ts";

const ROUNDS = { warmUps: 1, rounds: 7 };
const SIZE_BYTES = 200_000;

/** The whole command on a machine that has never seen the package, with every signature checked and the result durable. */
export const registryInstall: Case = {
  name: "registry-install",
  summary: "`cell registry install` of 200 KB from git and from a peer, beside `npm install` from Verdaccio",
  needsBinary: true,
  async measure(context) {
    await installPeers(context.progress);
    const code = bulkyCode(SIZE_BYTES);
    await using server = new GitServer();
    const { url } = server.create("mirror.git");
    const author = await ClusterHome.up(context);
    const member = await ClusterHome.up(context);
    const alone = await AgentHome.up(context);
    const { authority } = await publishCode(author, code, "--mirror", url);
    await member.cell("join", await author.token());
    await member.cell("registry", "trust", "alice", authority);
    await alone.cell("registry", "trust", "alice", authority, "--mirror", url);
    const { git, peer, reference } = await takeTurns(ROUNDS, {
      git: () => installMs(alone, "mirror"),
      peer: () => installMs(member, "node"),
      reference: await npmInstaller(context, code),
    });
    const about = { unit: "ms", reference: "npm install from Verdaccio, empty cache", target: { ratioMax: 1 } };
    return [
      compare({ ours: git, reference }, { ...about, metric: "install 200 KB from a git mirror over HTTP" }),
      compare({ ours: peer, reference }, { ...about, metric: "install 200 KB from a node of the cluster" }),
    ];
  },
};

/** Starts Verdaccio and publishes the code there. The result installs it into a new folder, and says how long that took. */
async function npmInstaller({ resources }: CaseContext, code: string): Promise<() => Promise<number>> {
  const verdaccio = resources.start(["node", join(PEERS_DIRECTORY, "verdaccio.mjs"), resources.temporaryDirectory()]);
  const { port } = await verdaccio.answer() as { port: number };
  const npmMs = async (files: Record<string, string>, ...words: string[]): Promise<number> => {
    const cwd = resources.temporaryDirectory();
    for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
    const options = [
      `--registry=http://127.0.0.1:${port}`,
      `--//127.0.0.1:${port}/:_authToken=none`,
      `--cache=${resources.temporaryDirectory()}`,
      ...["--noproxy=127.0.0.1", "--no-audit", "--no-fund", "--no-update-notifier", "--ignore-scripts"],
    ];
    const startMs = performance.now();
    const child = Bun.spawn(["npm", ...words, ...options], { cwd, stdout: "ignore", stderr: "pipe" });
    const [exit, errors] = await Promise.all([child.exited, child.stderr.text()]);
    if (exit !== 0) throw new Error(`npm ${words.join(" ")} exited with ${exit}:\n${errors}`);
    return performance.now() - startMs;
  };
  const manifest = JSON.stringify({ name: PUBLISHED, version: "1.0.0", type: "module" });
  await npmMs({ "package.json": manifest, "index.js": code }, "publish");
  return () => npmMs({ "package.json": "{}" }, "install", PUBLISHED);
}
