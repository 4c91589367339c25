/** The one list of what differs from Docker. `test/images/like_docker.story.ts` fails for a difference that it lacks. */

/** One way in which a container differs from Docker's. */
export interface DockerDifference {
  readonly subject: string;
  readonly docker: string;
  readonly cell: string;
  readonly reason: string;
  /** The names among the story's probes that show it. */
  readonly probes: readonly string[];
}

/** The differences, the most important one first. */
export const DOCKER_DIFFERENCES: readonly DockerDifference[] = [
  {
    subject: "user",
    docker: "root, unless the image names one",
    cell: "1000, in one group",
    reason: "Many entrypoints switch from root to another user and run again. With one mapped user, they would loop",
    probes: ["user"],
  },
  {
    subject: "owners of files",
    docker: "as in the image",
    cell: "the one user",
    reason: "The agent has to read, copy and delete volumes without root",
    probes: ["owners"],
  },
  {
    subject: "capabilities",
    docker: "14",
    cell: "none; `ping` needs ICMP sockets",
    reason: "The image shares its network with Cell's worker",
    probes: ["capabilities", "raw sockets"],
  },
  {
    subject: "changes outside of volumes",
    docker: "kept until the container is replaced",
    cell: "the same, but a release asks before it discards data, and a new secret discards nothing",
    reason: "Many images keep data in a folder that they declare as no volume",
    probes: [],
  },
  {
    subject: "pid 1",
    docker: "the program",
    cell: "an init, unless the image has `/init` or starts `init`",
    reason: "Few programs reap orphans, and the kernel drops a stop signal that pid 1 does not handle",
    probes: ["pid 1"],
  },
  {
    subject: "variables",
    docker: "the image's and yours",
    cell: "[a few more](../services/containers.md#variables)",
    reason: "They name the instance and the used services, and keep Python's log current",
    probes: ["added variables"],
  },
  {
    subject: "names of other services",
    docker: "in DNS",
    cell: "in DNS, but only those of `uses` or of a [shared network](../services/shared-network.md)",
    reason: "A service reaches no other",
    probes: [],
  },
  {
    subject: "a closed port of another service",
    docker: "refuses the connection",
    cell: "accepts it, then resets it",
    reason: "The caller's worker accepts it first, and can so hold it while the service restarts or moves",
    probes: [],
  },
  {
    subject: "`HEALTHCHECK`",
    docker: "runs",
    cell: "runs only with `[cell.health]`",
    reason: "A failing check stops a deploy, and many images have one that nobody relies on",
    probes: [],
  },
  {
    subject: "real-time stop signals",
    docker: "are sent",
    cell: "become SIGTERM, with a warning",
    reason: "Only systemd asks for one, and it needs privileges",
    probes: [],
  },
  {
    subject: "devices",
    docker: "can get another name",
    cell: "keep their paths",
    reason: "A link in `/dev/serial/by-id` is a stable path in the image too",
    probes: [],
  },
  {
    subject: "`/dev/shm`",
    docker: "64 MB",
    cell: "the memory limit",
    reason: "64 MB is too little for PostgreSQL and for browsers",
    probes: ["/dev/shm"],
  },
  {
    subject: "`/dev/mqueue`",
    docker: "mounted",
    cell: "absent, but queues work",
    reason: "Only the owner of the IPC may mount it, and a service's instances share that",
    probes: ["/dev/mqueue"],
  },
];

/** Returns the Markdown blocks of the manual's page. */
export function dockerDifferencesPage(): string[] {
  const rows = DOCKER_DIFFERENCES.map(({ subject, docker, cell, reason }) => [subject, docker, cell, reason]);
  const table = [["subject", "Docker", "Cell", "reason"], ["-", "-", "-", "-"], ...rows];
  return [
    "# Differences from Docker",
    "<!-- `make reference` writes this page from the list of differences. Change that list. -->",
    "A test runs one image under podman and under Cell, and compares what its program sees. These differences remain. " +
    "[Inside a container](../services/containers.md) has the details.",
    table.map((row) => `| ${row.join(" | ")} |`).join("\n"),
  ];
}
