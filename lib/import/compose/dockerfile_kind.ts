import { type ProjectFolder, type ProjectKind, type Proposal, setting } from "../proposal/mod.ts";
import { buildSettings, readDockerfile } from "./dockerfile.ts";
import { healthRequest } from "./health_check.ts";
import { malformed } from "./malformed.ts";
import { Notes } from "./notes.ts";
import { dataSettings, isHttpPort, portSettings, serverOf } from "./servers.ts";

/** A lone Dockerfile becomes a service that builds its image at each deploy. */
export const DOCKERFILE: ProjectKind = {
  name: "dockerfile",
  markers: ["Dockerfile", "dockerfile", "Containerfile"],
  otherNames: /^(?:Docker|Container)file\b|\.Dockerfile$/i,
  propose,
};

function propose(project: ProjectFolder, marker: string): Proposal {
  const { base, ports, volumes, health } = readDockerfile(project.text(marker)!);
  if (base === "") throw malformed(marker, "expected a line that begins with FROM");
  const notes = new Notes();
  const server = serverOf(base);
  const check = healthRequest(health);
  const port = ports.find((one) => one === check?.port) ?? ports.find(isHttpPort) ?? ports[0] ?? check?.port ??
    server?.port;
  const table = server === undefined && isHttpPort(port) ? "cell.http" : "cell.tcp";
  const path = table === "cell.http" && check?.port === port ? check?.path : undefined;
  const hasData = volumes.length > 0 || server?.openFiles !== undefined;
  if (table === "cell.http") {
    notes.mention(
      undefined,
      "to make it public, add your host name below [cell.http] in cell.toml",
      `hosts = ["${project.name}.example.com"]`,
    );
  }
  if (port === undefined) {
    notes.mention(
      marker,
      "it has no EXPOSE, so Cell expects the port of its base image, or else $PORT. If it serves no HTTP, remove [cell.http]",
    );
  }
  for (const other of ports.filter((one) => one !== port)) {
    notes.mention(
      marker,
      `the port ${other} is not published. To open it to the whole internet, add`,
      "[cell.ports]",
      `${other} = ${other}`,
    );
  }
  if (health !== "" && path === undefined) {
    notes.mention(marker, "HEALTHCHECK is not carried over: Cell checks that the port answers");
  }
  if (!hasData) {
    notes.mention(
      marker,
      "it has no VOLUME. Files that the program writes are lost at each release, unless you add below [cell]",
      'volumes = ["/data"]',
    );
  }
  const settings = [
    ...setting("cell", "name", project.name),
    ...buildSettings({ file: marker, context: "." }),
    { table },
    ...portSettings(table, port),
    ...setting(table, "health", path),
    ...hasData ? dataSettings(server) : [],
  ];
  return {
    files: [{ folder: ".", settings }],
    choices: [`each deploy builds an image from ${marker}`],
    todos: notes.todos,
  };
}
