import { addressPrefix } from "../../base/mod.ts";
import type { Context } from "./context.ts";
import type { Mention } from "./host_names.ts";
import { chooseJoinedListener, type Listener } from "./listeners.ts";
import { folderOf, type Service, textsOf, waitsFor } from "./service.ts";

/** Matches the images that tell clients their own IP address, which is the same in every container. */
const ANNOUNCES_ADDRESS = /seaweedfs/;

/** The place of a service in the application's network. */
export interface Connections {
  readonly listener: Listener | undefined;
  readonly uses: readonly string[];
  /** The used services that listen at the same port. They are reached at `NAME_PORT` instead. */
  readonly atOtherPort: readonly string[];
}

/** Chooses the port and the `uses` of each service. */
export function connect(
  context: Context,
  services: readonly Service[],
  mentions: readonly Mention[],
): Map<Service, Connections> {
  const isNeeded = (to: Service): boolean => services.some(({ needs }) => needs.has(to.key));
  const mentionsOf = (service: Service): Mention[] =>
    mentions.filter(({ to }) => to === service || service.guests.includes(to));
  const listeners = new Map(services.map((one) => [one, chooseJoinedListener(context, one, mentions, isNeeded(one))]));

  /** In Compose a host needs no declaration, so it may stand only in code, or be an image's default. */
  function mayConnect(from: Service, to: Service): boolean {
    if (from.server || listeners.get(to)?.isSite !== false || networksOf(from).isDisjointFrom(networksOf(to))) {
      return false;
    }
    if (from.isJob && to.needs.has(from.key)) return false;
    const isUnclaimed = !isNeeded(to) && mentionsOf(to).length === 0;
    return to.server !== undefined || textsOf(from).includes(to.key) ||
      (isUnclaimed && to.entry.fields().has("expose"));
  }

  function isUsed(from: Service, to: Service): boolean {
    if (to.isJob && waitsFor(from, to)) return false;
    const { notes } = context;
    const own = mentionsOf(to).filter((one) => one.from === from);
    const at = (own[0] ?? from.needs.get(to.key))?.at;
    const listener = listeners.get(to);
    const isSamePort = listener?.port !== undefined && listener.port === listeners.get(from)?.port;
    if (at === undefined) return !isSamePort && mayConnect(from, to);
    if (listener === undefined) {
      notes.mention(
        at,
        `${from.name}: depends_on ${to.name} is not carried over, because that has no known port. If it listens, add [cell.tcp] to ${
          folderOf(to)
        }/cell.toml, and its name to uses`,
      );
      return false;
    }
    for (const { port = listener.port, at } of own) {
      const subject = `${from.name} cannot reach ${to.name}:${port}`;
      const isExposed = port !== listener.port;
      if (listeners.get(from)?.expose.includes(port!) || (isExposed && port === listeners.get(from)?.port)) {
        notes.demand(at, `${subject}, because it listens at that port itself. Give one another port`);
      } else if (isExposed && ANNOUNCES_ADDRESS.test(to.image ?? "")) {
        notes.demand(at, `${subject}, because that sends clients on to its IP address. Run them as one service`);
      }
    }
    const isInVariables = own.length > 0 &&
      own.every(({ label }) => from.env.get(label)?.text.includes(`${to.name}:${listener.port}`));
    if (isInVariables && !from.env.has(`${addressPrefix(to.name)}PORT`)) return true;
    if (isSamePort) {
      notes[own.length > 0 || from.build ? "demand" : "mention"](
        at,
        `${from.name} cannot reach ${to.name}, because both listen at ${listener.port}. Give one another port, and add ${to.name} to uses`,
      );
    }
    return !isSamePort;
  }

  return new Map(services.map((from) => {
    const listener = listeners.get(from);
    const used = services.filter((to) => to !== from && isUsed(from, to));
    const atOtherPort = used.filter((to) => listeners.get(to)?.port === listener?.port).map(({ name }) => name);
    return [from, { listener, uses: used.map(({ name }) => name), atOtherPort }];
  }));
}

function networksOf({ entry }: Service): Set<string> {
  const names = [...entry.get("networks").fields().keys()];
  return new Set(names.length > 0 ? names : ["default"]);
}
