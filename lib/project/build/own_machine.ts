import { SECOND } from "../../base/mod.ts";
import { systemProgram } from "../../host/sandbox/mod.ts";
import type { Interpreter, Machine } from "../../service/agent_api/mod.ts";
import { ownPlatform } from "../../package/mod.ts";

/** The programs that may be asked for their version. They run outside of any sandbox, so a caller cannot name others. */
const INTERPRETER = /^(?:\/usr\/(?:local\/)?bin\/)?(?:python[\d.]*|node)$/;
const INTERPRETERS_MAX = 4;
const ANSWER_MS_MAX = 10 * SECOND;

/** Describes this machine, with those of the interpreters `programs` that it has. */
export async function ownMachine(programs: readonly string[]): Promise<Machine> {
  const asked = programs.filter((program) => INTERPRETER.test(program)).slice(0, INTERPRETERS_MAX);
  const [library, ...found] = await Promise.all([outputOf("getconf", "GNU_LIBC_VERSION"), ...asked.map(interpreterOf)]);
  const glibc = /\d+\.\d+/.exec(library)?.[0];
  return { platform: ownPlatform(), ...glibc && { glibc }, interpreters: found.filter((one) => one !== undefined) };
}

async function interpreterOf(program: string): Promise<Interpreter | undefined> {
  if (program.endsWith("node")) {
    const output = await outputOf(program, "-p", "process.versions.node + ' ' + process.versions.modules");
    const [, version, abi] = /^(\d+\.\d+\.\d+)\S* (\d+)/.exec(output) ?? [];
    return version && abi ? { program, version, abi } : undefined;
  }
  const version = /^Python (\d+\.\d+)/.exec(await outputOf(program, "--version"))?.[1];
  if (version === undefined) return undefined;
  return { program, version, ...systemProgram(`python${version}`) !== null && { versionedName: `python${version}` } };
}

/** Returns a program's output, which is empty if the machine lacks the program. */
async function outputOf(program: string, ...words: string[]): Promise<string> {
  const path = systemProgram(program);
  if (path === null) return "";
  return await Bun.spawn([path, ...words], { cwd: "/", stderr: "ignore", timeout: ANSWER_MS_MAX }).stdout.text();
}
