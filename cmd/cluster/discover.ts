import { Option } from "@commander-js/extra-typings";
import { type CatalogInstance } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { CellError, didYouMean, UsageError } from "../../lib/base/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { stdoutStyle, type Style } from "../terminal/color.ts";
import { parseKeyText } from "../dht/open_dht.ts";
import { formatRtt } from "./rtt_format.ts";
import { formatLoad, styleHealth } from "./instance_health_format.ts";
import { pollValues, watchValues } from "./agent_watch_loops.ts";
import { traceHome, traceSearch } from "./discover_debug_log.ts";
import { isListed, parseCalledName, parseObservedName } from "../options/service_name.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { type ItemColumn, itemTable } from "../terminal/table.ts";
import { stdoutWidth } from "../terminal/tty.ts";
import { watchFrames } from "../terminal/live_redraw.ts";
import { locationText } from "../terminal/location_text.ts";

const COLUMNS: readonly ItemColumn<Discovered>[] = [
  { title: "SERVICE", align: "left", leftOut: 1, cell: ({ service }) => service },
  { title: "INSTANCE", align: "left", cell: ({ instance }) => instance },
  { title: "NODE", align: "left", cell: ({ node }) => node },
  { title: "REGION", align: "left", leftOut: 3, cell: locationText },
  { title: "SPECIES", align: "left", leftOut: 2, cell: ({ species }) => species },
  { title: "HEALTH", align: "left", cell: styleHealth },
  { title: "LOAD", align: "right", leftOut: 4, cell: ({ load }) => formatLoad(load) },
];

/**
 * An instance in the output of `cell discover`. With `--near` it has an estimated round trip, which is null without
 * coordinates.
 */
export interface Discovered extends Omit<CatalogInstance, "rttMs"> {
  estimatedMs?: number | null;
  error?: number | null;
}

/** `cell discover` */
export function command(): AnyCommand {
  return createCommand("discover", {
    description: "List the cluster's callable instances, with their nodes and health.",
    examples: [
      ["cell discover", "all of them, of every node"],
      ["cell discover hello --watch", "those of one service, live"],
      ["cell discover hello --near paris", "the nearest to a node first"],
      ["cell discover --cluster KEY hello", "a public one of another cluster"],
    ],
    notes: "A call goes to the nearest instance with free capacity: see `cell route`.\n" +
      "A sleeping service is not listed; a call wakes it. A restricted service answers\n" +
      "only the callers in its [cell.access].",
  })
    .argument(
      "[name]",
      "only this service; for AUTHOR/SERVICE, its hosts",
      (name: string) => name.includes("/") ? parseCalledName(name) : parseObservedName(name),
    )
    .option("--wide", "also show where they listen, in the order of trying")
    .option("--near <node>", "sort by the estimated round trip from this node")
    .option("-w, --watch", "keep showing changes")
    .addOption(
      new Option("--cluster <key>", "look in the DHT for a service of this cluster: ed25519:...")
        .argParser(parseKeyText).conflicts(["watch", "near"]),
    )
    .option("--json", "print an array; with --watch a line for each change")
    .action(async (service, { wide, near, watch, cluster, json }) => {
      if (service?.includes("/")) {
        if (cluster ?? watch ?? near) {
          throw new UsageError(`${service}: --cluster, --watch and --near are for clusters`);
        }
        return await (await import("./discover_open_service.ts")).discoverOpen(service, json === true);
      }
      if (cluster !== undefined) {
        if (service === undefined) throw new UsageError("--cluster: which service? The DHT cannot list them");
        const { discoverForeign } = await import("./discover_foreign_cluster.ts");
        return await discoverForeign({ service, cluster }, json === true);
      }
      traceHome();
      await using agent = await connectToAgent();
      await traceSearch(agent);
      const lines = (found: readonly Discovered[], width: number | undefined, style: Style): string[] =>
        discoverLines(found, wide === true, width, style);
      const listed = (found: CatalogInstance[]) =>
        found.filter((one) => service !== undefined || isListed(one.service));
      if (watch) {
        // With `--near`, poll instead of watching the catalog, because round-trip estimates change even when the
        // catalog does not.
        const values = near === undefined
          ? watchValues(async function* () {
            for await (const found of agent.watch(service)) yield withoutRtt(listed(found));
          })
          : pollValues(async () => await sortedNear(agent, listed(await agent.discover(service)), near, "member"));
        const changeKey = (found: readonly Discovered[]): string => JSON.stringify(found);
        return await watchFrames({ values, lines, changeKey, asJson: json === true });
      }
      const found = listed(await agent.discover(service));
      if (found.length === 0 && service !== undefined) found.push(...await sleepingOrNew(agent, service));
      const shown = near === undefined ? withoutRtt(found) : await sortedNear(agent, found, near, "source");
      if (json) return await printJson(shown);
      if (found.length === 0) {
        const advice = service === undefined
          ? "`cell deploy FILE` starts a service"
          : `${service} sleeps or is stopped, and \`cell status --all\` says which`;
        return say(`no instance in the cluster can be called; ${advice}`);
      }
      await printLines(lines(shown, stdoutWidth(), stdoutStyle()));
      if (shown.some(({ estimatedMs }) => estimatedMs === null)) say("-: no estimate; `cell rtt NODE NODE` says why");
    });
}

/** Formats the output of `cell discover`. */
export function discoverLines(
  found: readonly Discovered[],
  isWide: boolean,
  width: number | undefined,
  style: Style,
): string[] {
  const columns = [...COLUMNS];
  if (found.some(({ estimatedMs }) => estimatedMs !== undefined)) {
    columns.push({ title: "RTT", align: "right", cell: ({ estimatedMs }) => formatRtt(estimatedMs ?? null) });
  }
  if (isWide) columns.push({ title: "ENDPOINTS", align: "left", cell: ({ endpoints }) => endpoints.join(" ") });
  return itemTable(columns, found, style, isWide ? undefined : width);
}

/** Removes the agent's round-trip estimates from the output. They are meant only for the routing of RPC clients. */
function withoutRtt(found: readonly CatalogInstance[]): Discovered[] {
  return found.map(({ rttMs: _, ...instance }) => instance);
}

/**
 * Sorts instances by their distance from `node`. With `find` set to "member", a node without a network coordinate is
 * not an error, so a watch can continue.
 */
async function sortedNear(
  agent: AgentClient,
  found: readonly CatalogInstance[],
  node: string,
  find: "member" | "source",
): Promise<Discovered[]> {
  const coordinates = await (await import("../../lib/cluster/vivaldi_role/mod.ts")).CoordinateSnapshot.of(agent);
  return coordinates.nearest(withoutRtt(found), coordinates[find](node)).map(({ instance, estimate }) => ({
    ...instance,
    estimatedMs: estimate?.rttMs ?? null,
    error: estimate?.error ?? null,
  }));
}

/**
 * Looks again for a service that had no instances. Returns the instances that have started since, or an empty list if
 * the service is asleep here or stopped. Otherwise throws NOT_FOUND, with similar names.
 */
async function sleepingOrNew(agent: AgentClient, service: string): Promise<CatalogInstance[]> {
  const [{ services }, all] = await Promise.all([agent.status(), agent.discover()]);
  const come = all.filter((instance) => instance.service === service);
  if (come.length > 0 || services.some(({ name }) => name === service)) return come;
  if ((await agent.kept(service))?.isStopped) return [];
  const { absence } = await agent.whereabouts(service);
  if (absence !== null) throw new CellError("UNAVAILABLE", absence);
  const names = new Set([...services.map(({ name }) => name), ...all.map((instance) => instance.service)]);
  const message = `no instance of a service named ${service} is known in the cluster.${didYouMean(service, names)}`;
  throw new CellError("NOT_FOUND", message);
}
