import { posix } from "node:path";
import { type Setting, setting } from "../proposal/mod.ts";
import { portNumber } from "./short_syntax.ts";

/** The facts about an image that its Dockerfile states. */
export interface Dockerfile {
  /** The image on which it is built. */
  readonly base: string;
  /** The exposed TCP ports. */
  readonly ports: number[];
  readonly volumes: string[];
  /** The paths that any stage copies from the context. */
  readonly copied: string[];
  /** The command of `HEALTHCHECK`. */
  health: string;
}

/** Reads the stage `target` of a Dockerfile, or else its last. */
export function readDockerfile(text: string, target?: string): Dockerfile {
  const stages = new Map<string, Dockerfile>();
  const variables = new Map<string, string>();
  const empty: Dockerfile = { base: "", ports: [], volumes: [], copied: [], health: "" };
  let stage = structuredClone(empty);
  const lines = text.replace(/^[ \t]*#.*\n/gm, "").replace(/\\[ \t]*\n/g, " ").replace(
    /<<-?["']?(\w+)\b[^]*?^\t*\1$/gm,
    "",
  );
  for (const [, instruction, written] of lines.matchAll(/^[ \t]*(\w+)[ \t]+(.*)/gm)) {
    const rest = written!.replace(
      /\$(?:(\w+)|\{(\w+)(?::?-([^}]*))?\})/g,
      (all, plain, braced, fallback) => variables.get(plain ?? braced) ?? fallback ?? all,
    );
    const words = [...rest.matchAll(/"([^"]*)"|[^\s,[\]]+/g)].map(([all, quoted]) => quoted ?? all).filter((word) =>
      !word.startsWith("--")
    );
    switch (instruction!.toUpperCase()) {
      case "FROM":
        stage = {
          ...structuredClone(stages.get(words[0] ?? "") ?? { ...empty, base: words[0] ?? "" }),
          copied: empty.copied,
        };
        stages.set(words[2] ?? "", stage);
        break;
      case "ARG":
      case "ENV":
        for (const [, name, value] of rest.replace(/^(\w+) +/, "$1=").matchAll(/\b(\w+)=["']?([^\s"']{1,255})/g)) {
          variables.set(name!, value!);
        }
        break;
      case "EXPOSE":
        stage.ports.push(...words.flatMap((word) => portNumber(word.replace(/\/tcp$/i, "")) ?? []));
        break;
      case "VOLUME":
        stage.volumes.push(...words);
        break;
      case "ADD":
      case "COPY":
        if (!rest.includes("--from")) {
          stage.copied.push(...words.slice(0, -1).map((path) => posix.join(".", path, ".")));
        }
        break;
      case "HEALTHCHECK":
        stage.health = rest;
    }
  }
  return (target ? stages.get(target) : undefined) ?? stage;
}

/** The last stages of a Dockerfile that ends with one for each processor. Undefined for any other Dockerfile. */
export function processorStages(text: string): { readonly x64: string; readonly arm64: string } | undefined {
  const names = [...text.matchAll(/^[ \t]*FROM[ \t].*/gim)].map(([line]) => /\sAS\s+(\S+)/i.exec(line)?.[1] ?? "");
  const x64 = names.findLast((name) => /amd64|x86.64/.test(name));
  const arm64 = names.findLast((name) => /arm64|aarch64/.test(name));
  return x64 && arm64 && [x64, arm64].includes(names.at(-1)!) ? { x64, arm64 } : undefined;
}

/** The place of a Dockerfile in its project, and the options of its build. */
export interface DockerfileOptions {
  readonly file: string;
  /** @default the Dockerfile's folder */
  readonly context?: string;
  readonly target?: string | undefined;
  /** Each is NAME=VALUE, or NAME. @default [] */
  readonly args?: readonly string[];
}

/** The settings that build a Dockerfile at each deploy, and run its image. */
export function buildSettings(
  { file, context = posix.dirname(file), target, args = [] }: DockerfileOptions,
): Setting[] {
  return [
    ...setting("cell", "image", `dockerfile:${file}${target ? `:${target}` : ""}`, "Each deploy builds it."),
    ...setting("cell", "build_context", context === posix.dirname(file) ? undefined : context),
    ...setting("cell", "build_args", args),
  ];
}
