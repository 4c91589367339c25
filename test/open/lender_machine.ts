import { expect } from "bun:test";
import { copyFileSync, cpSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { TestAuthor } from "../../lib/registry/core/testing/test_author.ts";
import { authorPath } from "../../lib/registry/mod.ts";
import type { Lending, LentService } from "../../lib/service/agent_api/mod.ts";
import { type CommandOptions, type Finished, Machine } from "../harness/mod.ts";
import { AuthorMachine } from "../registry/author_machine.ts";

const USER = 4711;

/** A machine that trusts `alice`. Her history and packages are put into its home, as if a seed had sent them. */
export class LenderMachine extends Machine {
  alice: TestAuthor = TestAuthor.named("alice");
  readonly #command: string[] = [this.binary];

  /** With `isDemoted`, root runs all commands as a normal user. */
  constructor(private readonly isDemoted = false) {
    super();
    mkdirSync(join(this.home, "packages"), { recursive: true, mode: 0o700 });
    if (!isDemoted) return;
    copyFileSync(this.binary, join(this.folder, "cell"));
    this.#command = ["setpriv", `--reuid=${USER}`, `--regid=${USER}`, "--clear-groups", join(this.folder, "cell")];
    this.#handOver();
  }

  override cell(args: string[], options: CommandOptions = {}): Promise<Finished> {
    return super.cell(args, { command: this.#command, ...options });
  }

  /** Runs a command that must succeed, and returns its stdout. */
  async ok(args: string[], options: CommandOptions = {}): Promise<string> {
    const { exit, stdout, stderr } = await this.cell(args, options);
    expect(exit, `cell ${args.join(" ")}: ${stderr}`).toBe(0);
    return stdout;
  }

  /** Starts the agent, and trusts alice. */
  async begin(env: Record<string, string> = {}): Promise<void> {
    await this.ok(["up"], { env });
    await this.ok(["registry", "trust", "alice", this.alice.authority]);
  }

  /** Adds an open release. `fields` replace those of its manifest, as a hostile author could. */
  async release(service: string, files: Record<string, string>, fields: object = { allow: ["*@*"] }): Promise<string> {
    await using author = new AuthorMachine();
    for (const [name, text] of Object.entries(files)) author.write(`${service}/${name}`, text);
    const built = join(author.home, "packages", (await author.publish(service)).package);
    const manifest = { ...JSON.parse(readFileSync(join(built, "manifest.json"), "utf8")), ...fields };
    const text = `${JSON.stringify(manifest, null, 2)}\n`;
    const sha256 = Bun.SHA256.hash(text, "hex");
    const draft = join(this.folder, "draft");
    cpSync(built, draft, { recursive: true });
    writeFileSync(join(this.folder, "manifest.json"), text);
    renameSync(join(this.folder, "manifest.json"), join(draft, "manifest.json"));
    renameSync(draft, join(this.home, "packages", sha256));
    for (const mark of ["offered", "open"]) {
      mkdirSync(join(this.home, "registry", mark), { recursive: true, mode: 0o700 });
      writeFileSync(join(this.home, "registry", mark, sha256), "");
    }
    this.learn(this.alice.release(service, { package: sha256, species: manifest.species, open: { anyHost: false } }));
    return sha256;
  }

  /** Stores a later history of alice. */
  learn(alice: TestAuthor): void {
    this.alice = alice;
    const path = join(this.home, "registry", authorPath(alice.authority));
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    renameSync(this.write("history", alice.text), path);
    this.#handOver();
  }

  /** The row of `cell lend --json` for a service. */
  async lent(service: string): Promise<LentService> {
    const [lending] = JSON.parse(await this.ok(["lend", "--json"])) as Lending[];
    return lending!.services.find((one) => one.service === service)!;
  }

  #handOver(): void {
    if (this.isDemoted) Bun.spawnSync(["chown", "-R", `${USER}:${USER}`, this.folder]);
  }
}
