/** The keys that Compose lets one write either as a text or in a long form. */
import { posix } from "node:path";
import { PORT_MAX } from "../../base/mod.ts";
import type { Entry } from "./entry.ts";

const QUOTED = /'([^']*)'|"((?:\\.|[^"\\])*)"|\\(.)/gs;
const WORD = /(?:'[^']*'|"(?:\\.|[^"\\])*"|\\.|[^\s'"\\])+/gs;

/** An item of `ports` or `expose`. */
export interface Port {
  /** The port in the container, or the first of a range. */
  readonly port: number;
  /** The port of the machine that leads to it. */
  readonly published: number;
  /** The port or the range, as written. */
  readonly text: string;
  readonly isUdp: boolean;
  readonly at: string;
}

/** An item of a service's `volumes`. */
export interface Volume {
  readonly type: string;
  /** A volume's name or a path; empty for an anonymous volume. */
  readonly source: string;
  readonly target: string;
  readonly isReadOnly: boolean;
  readonly entry: Entry;
}

/** The words of a command. Compose splits a text at spaces outside of quotes, and starts no shell. */
export function wordsOf(entry: Entry): string[] {
  if (Array.isArray(entry.value)) return entry.texts();
  const text = entry.text() ?? "";
  if (text.replace(WORD, "").trim() !== "") throw entry.refused("the command lacks a closing quote");
  return (text.match(WORD) ?? []).map((word) =>
    word.replace(QUOTED, (_, single, double, escaped) => single ?? double?.replace(/\\(.)/gs, "$1") ?? escaped)
  );
}

/** Reads `ports` or `expose`, except the items whose variables are not set. */
export function portsOf(list: Entry): Port[] {
  return list.items().flatMap((item) => {
    const [inner = "", outer = item.get("published").text()] = (item.shortOr("target").text() ?? "").split(":")
      .reverse();
    const [text = "", protocol = item.get("protocol").text()] = inner.split("/");
    if (text === "") return [];
    const port = portNumber(text.split("-")[0]);
    if (port === undefined) throw item.refused(`expected a port from 1 to ${PORT_MAX}, as in "8080:80"`);
    return [{
      port,
      published: portNumber(outer?.split("-")[0]) ?? port,
      text,
      isUdp: protocol?.toLowerCase() === "udp",
      at: item.at,
    }];
  });
}

/** The port that a text consists of, if any. */
export function portNumber(text: string | undefined): number | undefined {
  return /^[1-9]\d*$/.test(text ?? "") && Number(text) <= PORT_MAX ? Number(text) : undefined;
}

/** Reads a service's `volumes`. A later item replaces an earlier one with the same target. */
export function volumesOf(service: Entry): Volume[] {
  const volumes = service.get("volumes").items().map((entry): Volume => {
    const parts = entry.isMapping
      ? [entry.get("source").text(), entry.get("target").text(), entry.get("read_only").isTrue() ? "ro" : ""]
      // The colon of a Windows drive separates nothing.
      : (entry.text() ?? "").split(/(?<!^[A-Za-z](?=:[\\/].*:\/)):/);
    const [source = "", target = "", options = ""] = parts.length === 1 ? ["", ...parts] : parts;
    const type = entry.get("type").text() ?? (/^(?:[.~/\\]|\w:)/.test(source) ? "bind" : "volume");
    return { type, source, target: posix.resolve("/", target), isReadOnly: options.split(",").includes("ro"), entry };
  });
  return [...new Map(volumes.map((volume) => [volume.target, volume])).values()];
}

/** The labels of a service, with those that Swarm has below `deploy`. */
export function labelsOf(service: Entry): Map<string, Entry> {
  return new Map([...service.get("labels").fields(), ...service.get("deploy").get("labels").fields()]);
}

/** The tmpfs mounts of a service, from `tmpfs` and from `volumes`. */
export function tmpfsOf(service: Entry): Pick<Volume, "target" | "entry">[] {
  const short = service.get("tmpfs").items().map((entry) => ({
    target: posix.resolve("/", entry.text()?.split(":")[0] ?? ""),
    entry,
  }));
  return [...short, ...volumesOf(service).filter(({ type }) => type === "tmpfs")];
}
