import { expect, test } from "bun:test";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { BINARY, type ClusterNode, TestCluster, until } from "../harness/mod.ts";

/** Says who has called. */
const VAULT = `
import { context } from "cell";
export const open = (): string => context().caller.service ?? "a command";
`;
/** Runs lines of sh; its own end does not end what they have put into the background. */
const CLERK = `
export async function run(lines: string): Promise<string> {
  const child = Bun.spawn(["sh", "-c", lines], { stdout: "pipe", stderr: "ignore" });
  await child.exited;
  return await child.stdout.text();
}
`;

/** A daemon of clerk with nothing left of where it comes from: another session, an empty environment, no parent. */
class Daemon {
  readonly #answer: string;
  readonly #signal: string;

  constructor(private readonly node: ClusterNode, name: string) {
    // Every level of the sandbox lets a service write into its own folder.
    this.#answer = join(node.home, "data", clerkOf(node), `${name}.answer`);
    this.#signal = join(node.home, "data", clerkOf(node), `${name}.signal`);
  }

  async start(): Promise<void> {
    const { home } = this.node;
    const lines = `while [ ! -e ${this.#signal} ]; do sleep 0.05; done
      ${BINARY} call vault open > ${this.#answer}.new 2>&1; mv ${this.#answer}.new ${this.#answer}`;
    const daemon = `setsid env -i PATH="$PATH" CELL_HOME=${home} sh -c '${lines}' </dev/null >/dev/null 2>&1 &`;
    expect(await this.node.call<string>(clerkOf(this.node), "run", daemon)).toBe("");
  }

  /** What vault answers when the daemon calls it. */
  async call(): Promise<string> {
    writeFileSync(this.#signal, "");
    await until(() => existsSync(this.#answer), "the daemon to have an answer");
    return readFileSync(this.#answer, "utf8");
  }
}

const AS_IT_IS = `${BINARY} call vault open`;
const WITHOUT_ENVIRONMENT = `env -i CELL_HOME="$CELL_HOME" ${AS_IT_IS}`;

function clerkOf({ name }: ClusterNode): string {
  return `clerk-of-${name}`;
}

test.skipIf(process.platform !== "linux")(
  "whatever a service starts counts as the service, on its node and on others, and a person's command does not",
  async () => {
    await using cluster = await TestCluster.start(2);
    const [one, two] = cluster.nodes as [ClusterNode, ClusterNode];
    one.write("vault/cell.toml", `[cell.access]\nallow = ["${clerkOf(one)}", "${clerkOf(two)}"]\n`);
    await one.ok(["deploy", one.write("vault/vault.ts", VAULT)]);
    // Only without a sandbox does a daemon outlive its service.
    two.write("cell.toml", '[cell.capsid]\nsandbox = "off"\n');
    for (const node of [one, two]) await node.deploy(clerkOf(node), CLERK);
    await Promise.all([one, two].map(async (node) => {
      for (const lines of [AS_IT_IS, WITHOUT_ENVIRONMENT]) {
        expect(await node.call<string>(clerkOf(node), "run", lines)).toBe(`"${clerkOf(node)}"\n`);
      }
      const first = new Daemon(node, "first");
      const second = new Daemon(node, "second");
      await first.start();
      await second.start();
      expect(await first.call()).toBe(`"${clerkOf(node)}"\n`);
      await node.ok(["stop", clerkOf(node)]);
      if (node === two) expect(await second.call()).toBe(`"${clerkOf(node)}"\n`);
      expect((await node.cell(["call", "vault", "open"])).stderr).toContain("commands at a shell and scripts (cell)");
    }));
  },
);
