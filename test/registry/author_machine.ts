import { expect } from "bun:test";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { git } from "../../lib/registry/git/testing/mod.ts";
import { authorPath } from "../../lib/registry/mod.ts";
import { type CommandOptions, Machine } from "../harness/mod.ts";

/** The output of `cell registry publish --json`. */
export interface Published {
  release: number;
  package: string;
  authority: string;
  isNew: boolean;
  unconfirmed: string[];
  mirrors: string[];
  install: string;
}

/** A machine that publishes small services. */
export class AuthorMachine extends Machine {
  /** Writes the folder of a service whose method `price` returns a number. */
  service(name: string, price: number): string {
    this.write(`${name}/index.ts`, `export function price(symbol: string): number {\n  return ${price};\n}\n`);
    return name;
  }

  /** The words of `cell registry publish`. */
  static words(folder: string, mirrors: readonly string[]): string[] {
    return ["registry", "publish", folder, ...mirrors.flatMap((mirror) => ["--mirror", mirror])];
  }

  /** Publishes, and expects that to succeed. */
  async publish(folder: string, mirrors: readonly string[] = [], options: CommandOptions = {}): Promise<Published> {
    const { exit, stdout, stderr } = await this.cell([...AuthorMachine.words(folder, mirrors), "--json"], options);
    expect(exit, stderr).toBe(0);
    return JSON.parse(stdout);
  }

  /** Another machine with the same keys and histories, as after a restore. */
  twin(): AuthorMachine {
    const twin = new AuthorMachine();
    for (const folder of ["keys", "registry/authors"]) {
      cpSync(join(this.home, folder), join(twin.home, folder), { recursive: true });
    }
    Bun.spawnSync(["chmod", "-R", "go=", twin.home]);
    return twin;
  }
}

/** The releases in an author's file of a repository, such as "exchange 1". */
export function releasesIn(repository: string, authority: string): string[] {
  const records = git(repository, "show", `main:${authorPath(authority)}`).split("\n").map((line) =>
    JSON.parse(line.split("\t")[0]!)
  );
  return records.filter(({ kind }) => kind === "release").map(({ service, release }) => `${service} ${release}`);
}
