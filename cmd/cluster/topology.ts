import { type CatalogInstance, type ClusterStatus, type Member, shortNodeId } from "../../lib/service/agent_api/mod.ts";
import { connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { counted, UsageError } from "../../lib/base/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { stdoutStyle, type Style } from "../terminal/color.ts";
import { formatLoad, styleHealth } from "./instance_health_format.ts";
import { styleState } from "../terminal/state_color.ts";
import { printJson, printLines } from "../terminal/stdout.ts";

/** The output of `cell topology --json`. */
export interface Topology {
  cluster: string;
  regions: { region: string; zones: { zone: string; nodes: TopologyNode[] }[] }[];
}

/** A node and the instances that run on it. */
export interface TopologyNode extends Pick<Member, "name" | "id" | "state" | "address" | "version" | "isSelf"> {
  instances: Pick<CatalogInstance, "service" | "instance" | "species" | "health" | "isSilent" | "load">[];
}

/** A line of the tree and its children. */
interface Branch {
  text: string;
  below: Branch[];
}

/** `cell topology` */
export function command(): AnyCommand {
  return createCommand("topology", {
    description: "Show the cluster as a tree: regions, zones, nodes, and the instances that can be called.",
    examples: [
      ["cell topology", "zones only where somebody has named them"],
      ["cell topology --map", "the nodes by their round trips"],
      ["cell topology --svg map.svg", "the same as a picture"],
      ["cell topology --json", "{ cluster, regions: [{ region, zones }] }"],
    ],
    notes: "Region and zone of a node are in its node.toml (`cell init --region --zone`).\n" +
      "The map shows the first two principal components of the network coordinates.",
  })
    .option("--map", "draw the nodes so that near ones are near")
    .option("--svg <file>", "write that map as an SVG; - prints it")
    .option("--json", "print one object")
    .action(async ({ map, svg, json }) => {
      if (svg === "" || svg?.startsWith("--")) throw new UsageError(`--svg: expected a file or -, found "${svg}"`);
      if (svg === "-" && (map || json)) throw new UsageError("--svg - prints the picture: leave out --map and --json");
      await using agent = await connectToAgent();
      if (map || svg !== undefined) {
        const { showTopologyMap } = await import("./topology_plot_option.ts");
        return await showTopologyMap(agent, { isDrawn: map === true, svgFile: svg, asJson: json === true });
      }
      const [cluster, members, found] = await Promise.all([agent.cluster(), agent.members(), agent.discover()]);
      const topology = topologyOf(cluster, members, found);
      if (json) return await printJson(topology);
      await printLines(topologyLines(topology, stdoutStyle()));
    });
}

/** Groups members and instances by region, zone and node, each sorted by name. */
export function topologyOf(
  { cluster }: Pick<ClusterStatus, "cluster">,
  members: readonly Member[],
  found: readonly CatalogInstance[],
): Topology {
  const onNode = Map.groupBy(found, ({ nodeId }) => nodeId);
  const nodeOf = ({ name, id, state, address, version, isSelf }: Member): TopologyNode => ({
    name,
    id,
    state,
    address,
    version,
    isSelf,
    instances: (onNode.get(id) ?? []).map(({ service, instance, species, health, isSilent = false, load }) => ({
      service,
      instance,
      species,
      health,
      isSilent,
      load,
    })),
  });
  const regions = sortedGroups(members, ({ region }) => region).map(([region, inRegion]) => ({
    region,
    zones: sortedGroups(inRegion, ({ zone }) => zone).map(([zone, inZone]) => ({ zone, nodes: inZone.map(nodeOf) })),
  }));
  return { cluster, regions };
}

/** Formats the output of `cell topology`. */
export function topologyLines({ cluster, regions }: Topology, style: Style): string[] {
  const nodes = regions.flatMap(({ zones }) => zones.flatMap((zone) => zone.nodes));
  const instances = nodes.reduce((sum, node) => sum + node.instances.length, 0);
  const count = `${counted(nodes.length, "node")}, ${counted(instances, "instance")}`;
  const branches = regions.map(({ region, zones }) => {
    const isPlain = zones.length === 1 && zones[0]!.zone === "default";
    const below = isPlain ? zones[0]!.nodes.map((node) => nodeBranch(node, style)) : zones.map(({ zone, nodes }) => ({
      text: zone,
      below: nodes.map((node) => nodeBranch(node, style)),
    }));
    return { text: style.bold(region), below };
  });
  return [
    `cluster ${shortNodeId(cluster)}  ${count}`,
    ...branches.flatMap((branch) => [branch.text, ...drawn(branch.below)]),
  ];
}

function nodeBranch({ name, state, address, isSelf, instances }: TopologyNode, style: Style): Branch {
  const shown = `${style.bold(name)}${isSelf ? " *" : ""}  ${styleState(state, style)}`;
  const width = Math.max(0, ...instances.map(({ instance }) => instance.length));
  return {
    text: address === "" ? shown : `${shown}  ${style.dim(address)}`,
    below: instances.map((found) => ({
      text: `${found.instance.padEnd(width)}  ${styleHealth(found, style)}  ${formatLoad(found.load)}`,
      below: [],
    })),
  };
}

function drawn(branches: readonly Branch[]): string[] {
  return branches.flatMap(({ text, below }, index) => {
    const isLast = index === branches.length - 1;
    const lines = drawn(below).map((line) => (isLast ? "   " : "│  ") + line);
    return [`${isLast ? "└─ " : "├─ "}${text}`, ...lines];
  });
}

function sortedGroups<T>(items: readonly T[], keyOf: (item: T) => string): [string, T[]][] {
  return [...Map.groupBy(items, keyOf)].sort(([a], [b]) => (a < b ? -1 : 1));
}
