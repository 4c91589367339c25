/** `bun compile.js OUT`, in the npm package: compiles the program that `npm.ts` has put beside this script. */
import { join } from "node:path";
import { compileProgram } from "../lib/host/executable/mod.ts";

const program = await Bun.file(join(import.meta.dir, "program.json")).json();
const bytecodeOrder = await Bun.file(join(import.meta.dir, "bytecode.order")).text();
await compileProgram({ ...program, bytecodeOrder }, process.argv[2]!);
