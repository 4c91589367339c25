import { copyFileSync } from "node:fs";
import { basename, join } from "node:path";
import { cachedPeerFolder, type CaseContext, runTool } from "../../harness/mod.ts";

const BENCH = join(import.meta.dir, "..", "..");

/** Builds the programs of one language. */
export class Toolchain {
  /** Empty at first, and removed with the run. Our side is built here. */
  readonly folder: string;

  constructor(private readonly context: CaseContext, private readonly language: string) {
    this.folder = context.resources.temporaryDirectory();
  }

  /** Writes the client of examples/hello.ts into the folder. */
  async generate(file: string, ...flags: string[]): Promise<string> {
    const output = join(this.folder, file);
    const source = join(BENCH, "../examples/hello.ts");
    await this.run([
      this.context.binary,
      "generate",
      source,
      "--language",
      this.language,
      "--output",
      output,
      ...flags,
    ]);
    return output;
  }

  /** Copies a file of bench/ into the folder. */
  copy(path: string): string {
    const copy = join(this.folder, basename(path));
    copyFileSync(join(BENCH, path), copy);
    return copy;
  }

  /** The lasting copy of this language's folder in bench/peers/grpc. */
  peerFolder(): string {
    return cachedPeerFolder(this.context, `grpc/${this.language}`);
  }

  /** Runs a tool to its end, as `runTool` does. */
  async run(command: string[], cwd: string = this.folder): Promise<void> {
    await runTool(command, cwd, { CELL_HOME: join(this.folder, "home") });
  }
}
