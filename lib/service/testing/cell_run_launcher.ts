import { join } from "node:path";
import { compiledProgram } from "../../../test/harness/compiled_program.ts";
import { Running } from "../../../test/harness/running_process.ts";
import type { TestHome } from "./test_home.ts";

const FLAGS = ["--compile", "--bytecode", "--minify", "--format=esm", "--splitting"];

/** `minimal_cell_run.ts`, compiled. */
export class CellRunLauncher {
  readonly path = compiledProgram("run-file", join(import.meta.dir, "minimal_cell_run.ts"), FLAGS);

  /** Starts a file in a test's home; it is killed with the home at the latest. */
  start(home: TestHome, file: string, ...args: string[]): Running {
    const env = { PATH: process.env["PATH"] ?? "", CELL_HOME: process.env["CELL_HOME"] ?? home.home };
    const child = new Running([this.path, file, ...args], { cwd: home.folder, env });
    home.defer(() => child.kill());
    return child;
  }

  /** Starts a file as a service and waits until it answers. */
  async serve(home: TestHome, file: string, ...args: string[]): Promise<Running> {
    const child = this.start(home, file, ...args);
    await child.serving();
    return child;
  }

  /** Runs a file to its end. */
  async run(home: TestHome, file: string, ...args: string[]): Promise<Finished> {
    const child = this.start(home, file, ...args);
    const exitCode = await child.exited();
    return { exitCode, stdout: child.stdout, stderr: child.stderr };
  }

  /** The schema of a file, as JSON. */
  async schema(home: TestHome, file: string, name: string): Promise<string> {
    const { stdout } = await this.run(home, "__schema", file, name);
    return JSON.stringify(JSON.parse(stdout).result.schema);
  }
}

/** How a process ended, and what it said. */
export interface Finished {
  exitCode: number;
  stdout: string;
  stderr: string;
}
