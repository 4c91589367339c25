import type { Context } from "./context.ts";
import { hostsOf } from "./linked_passwords.ts";
import type { Secrets } from "./secrets.ts";
import { type Service, textsOf } from "./service.ts";
import { portsOf } from "./short_syntax.ts";

/** A server of a Compose file, as a program beside that file connects to it. */
export interface Peer {
  /** The name in Cell. */
  readonly name: string;
  /** The usual port of such a server, which tells its kind. */
  readonly port: number;
  /** The ports at which a laptop reaches it. */
  readonly published: readonly number[];
  /** The names at which a container reaches it. */
  readonly hosts: readonly string[];
  /** The first of these variables that the server has, as the text of a template. `--NAME` stands for an option. */
  readonly setting: (...names: string[]) => string | undefined;
  /** The text of a template for the server's password with this value. */
  readonly referenceOf: (value: string) => string | undefined;
}

/** Describes a service that is a well-known server. */
export function peerOf({ passwords }: Context, service: Service, { references }: Secrets): Peer {
  const { name, env, commands, secretFiles, entry, server } = service;
  const words = commands.get("command")?.flatMap((word) => word.split(" ")) ?? [];
  const textOf = (key: string): string | undefined =>
    words.includes(key)
      ? words[words.indexOf(key) + 1]
      : env.get(key)?.text ?? secretFiles.get(env.get(`${key}_FILE`)?.text ?? "");
  const asTemplate = (text = ""): string =>
    passwords.replace(text.split("$").join("$$"), (one) => references.get(one) ?? "");
  return {
    name,
    port: server!.port,
    published: portsOf(entry.get("ports")).map(({ published }) => published),
    hosts: hostsOf(service),
    setting: (...names) => names.map(textOf).map(asTemplate).find((text) => text !== ""),
    referenceOf: (value) =>
      references.get(passwords.within(textsOf(service).join()).find((one) => one.value === value)!),
  };
}
