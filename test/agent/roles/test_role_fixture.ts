import { copyFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { BUILD_FLAGS } from "../../../scripts/build.ts";
import { compiledProgram } from "../../harness/compiled_program.ts";
import type { CommandOptions, Finished, Running } from "../../harness/mod.ts";
import { NodeMachine } from "../harness/mod.ts";

/** A copy of the compiled `binary_with_test_role.ts`, which a test may replace. */
export class RoleProgram implements Disposable {
  readonly #folder = mkdtempSync(join(tmpdir(), "cell-program-"));
  readonly path = join(this.#folder, "cell");

  constructor() {
    // Bytecode starts a program sooner and takes longer to make than these tests need.
    const flags = BUILD_FLAGS.filter((flag) => flag !== "--bytecode");
    const source = join(import.meta.dir, "binary_with_test_role.ts");
    copyFileSync(compiledProgram("roles", source, flags), this.path);
  }

  [Symbol.dispose](): void {
    rmSync(this.#folder, { recursive: true, force: true });
  }
}

/** A machine of its own on which `cell` has the role `census`. */
export class RoleMachine extends NodeMachine {
  constructor(private readonly program: RoleProgram) {
    super();
  }

  override cell(args: string[], options: CommandOptions = {}): Promise<Finished> {
    return super.cell(args, { command: [this.program.path], ...options });
  }

  override start(args: string[], options: CommandOptions = {}): Running {
    return super.start(args, { command: [this.program.path], ...options });
  }
}
