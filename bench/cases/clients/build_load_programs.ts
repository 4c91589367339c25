/** How each language's two programs are built. A program reads a number, makes so many calls, and prints the number. */
import { join } from "node:path";
import { PEERS_DIRECTORY } from "../../harness/mod.ts";
import type { Toolchain } from "./toolchain.ts";

/** The commands of a language's programs. */
export interface Programs {
  /** Calls the service hello of its $CELL_HOME through a generated client. */
  readonly ours: string[];
  /** Calls the socket that is appended. */
  readonly reference: string[];
}

/** By language: what ours is compared with, and how both are built. */
export const PROGRAMS = {
  python: { reference: "grpcio", build: buildPython },
  go: { reference: "grpc-go", build: buildGo },
  typescript: { reference: "grpc-js", build: buildTypeScript },
  rust: { reference: "tonic", build: buildRust },
  java: { reference: "grpc-java", build: buildJava },
  c: { reference: "bare echo of the same bytes", build: buildC },
};

async function buildPython(tools: Toolchain): Promise<Programs> {
  await tools.generate("hello.py");
  const peer = tools.peerFolder();
  await tools.run(["python3", "-m", "venv", "venv"], peer);
  const python = join(peer, "venv/bin/python");
  await tools.run([python, "-m", "pip", "install", "--quiet", "--requirement", "requirements.txt"], peer);
  // The package msgpack is not installed there: ours runs on the standard library alone.
  return {
    ours: [python, tools.copy("load/generated/calls.py")],
    reference: [python, join(peer, "grpc_calls.py"), PEERS_DIRECTORY],
  };
}

async function buildGo(tools: Toolchain): Promise<Programs> {
  const sources = [await tools.generate("hello.go", "--package", "main"), tools.copy("load/generated/calls.go")];
  await tools.run(["go", "build", "-o", "calls", ...sources]);
  const peer = tools.peerFolder();
  await tools.run(["go", "build", "-buildvcs=false", "-o", "grpc_calls", "."], peer);
  return { ours: [join(tools.folder, "calls")], reference: [join(peer, "grpc_calls")] };
}

async function buildTypeScript(tools: Toolchain): Promise<Programs> {
  const client = await tools.generate("hello.ts");
  await tools.run([process.execPath, "build", client, "--target=node", "--outfile=hello.mjs"]);
  return {
    ours: ["node", tools.copy("load/generated/calls.mjs")],
    reference: ["node", join(PEERS_DIRECTORY, "grpc/typescript/grpc_calls.mjs")],
  };
}

async function buildRust(tools: Toolchain): Promise<Programs> {
  await tools.generate("hello.rs");
  await tools.run(["rustc", "--edition=2024", "-Copt-level=3", tools.copy("load/generated/calls.rs")]);
  const peer = tools.peerFolder();
  await tools.run(["cargo", "build", "--release", "--quiet", "--target-dir=target"], peer);
  return { ours: [join(tools.folder, "calls")], reference: [join(peer, "target/release/grpc-calls")] };
}

async function buildJava(tools: Toolchain): Promise<Programs> {
  await tools.run(["javac", await tools.generate("HelloClient.java"), tools.copy("load/generated/Calls.java")]);
  const peer = tools.peerFolder();
  await tools.run(["mvn", "--batch-mode", "--quiet", "dependency:copy-dependencies"], peer);
  const classPath = `${peer}:${peer}/target/dependency/*`;
  await tools.run(["javac", "-cp", classPath, "GrpcCalls.java"], peer);
  return { ours: ["java", "-cp", tools.folder, "Calls"], reference: ["java", "-cp", classPath, "GrpcCalls"] };
}

async function buildC(tools: Toolchain): Promise<Programs> {
  await tools.generate("hello.h");
  await tools.run(["gcc", "-std=c23", "-O2", "-pthread", "-o", "calls", tools.copy("load/generated/calls.c")]);
  await tools.run(["gcc", "-std=c23", "-O2", "-o", "echo", tools.copy("baselines/echo_client.c")]);
  return { ours: [join(tools.folder, "calls")], reference: [join(tools.folder, "echo")] };
}
