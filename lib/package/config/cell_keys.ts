import {
  DAY,
  DRAIN_GRACE_MS,
  DRAIN_TIMEOUT_MAX,
  parseConditions,
  parseDurationMs,
  parsePercentage,
  parseSizeBytes,
  SECOND,
  TIMER_MS_MAX,
} from "../../base/mod.ts";
import { CPU, INSTANCES_MAX, MEMORY } from "../../host/home/mod.ts";
import { CAPSID_DEFAULTS, NETWORK_CHOICES, SANDBOX_CHOICES } from "../../host/sandbox/mod.ts";
import {
  between,
  BOOLEAN,
  type CellKey,
  cellKey,
  duration,
  fromText,
  isTable,
  type KeyTable,
  listOf,
  numberIn,
  oneOf,
  parseValue,
  refined,
  text,
  wholeNumber,
} from "../../host/toml/mod.ts";
import { ROUTING_RULES, strategyNamed } from "../../rpc/routing/mod.ts";
import { IDLE_MS_MIN } from "../../service/agent_api/mod.ts";
import {
  ACCESS_LIST,
  AUTHOR_KEY,
  durationOrZero,
  ENVIRONMENT,
  KEEP,
  REPLACE_AFTER,
  routingOption,
  scalingRule,
  SERVICE_NAME,
} from "./cell_value_types.ts";
import { HTTP_KEYS, SECRET_NAME } from "../../service/http_settings/mod.ts";
import { IMAGE_KEYS } from "./image_keys.ts";
import {
  COMMAND,
  COMMANDS,
  EXCLUDED_PATTERN,
  PORT_TABLE,
  STOP_SIGNAL,
  TCP_TABLE,
  WRITABLE_PATH,
} from "./program_value_types.ts";
import { NETWORK_KEYS } from "./network_keys.ts";
import { HEALTH_KEYS } from "./health_keys.ts";

const IDLE_TIME = between(
  IDLE_MS_MIN,
  TIMER_MS_MAX,
  'a duration in quotes such as "30s", "5m" or "1h", from 100 ms to 24 days',
  fromText(parseDurationMs),
);
const parseIdleOption = (text: string): number => {
  if (parseDurationMs(text)! < IDLE_MS_MIN) {
    throw new RangeError(`expected at least ${IDLE_MS_MIN} ms, found "${text}"`);
  }
  return parseValue(IDLE_TIME, text);
};
/**
 * The value type of `cpu_target`. A value above 1 needs a percent sign, because a user who writes a bare 60 means 60 %
 * and not 60 cores.
 */
const CPU_TARGET = scalingRule("cpuTarget", (value) => {
  const share = typeof value === "string" ? parsePercentage(value) : numberIn(value);
  return share !== undefined && (share <= 1 || String(value).includes("%")) ? share : undefined;
});
const MINIMUMS = scalingRule(
  "minReplicasAt",
  (value) =>
    isTable(value)
      ? Object.fromEntries(Object.entries(value).map(([hours, count]) => [hours, numberIn(count) ?? NaN]))
      : undefined,
);
const INJECTED_DELAY = refined(
  { expected: 'a duration in quotes such as "200ms", of at most 10 minutes', read: durationOrZero },
  (delayMs) => [delayMs].find(ROUTING_RULES.injectDelayMs.holds),
);
/**
 * The value type of a list of paths that a sandbox exposes. It is limited because each path is a mount, which slows
 * every start.
 */
const PATHS = listOf(text("a list of at most 100 paths in quotes", () => true), 100);
const BACKUP_PLACE = text(
  '"s3://BUCKET/PREFIX" with letters, digits and ._-/ only, or the absolute path of a folder',
  (place) => /^(?:s3:\/\/\w[\w./-]*|\/.+)$/.test(place) && !/\/\.\.?(?:\/|$)/.test(place),
);
const PATTERNS = listOf(text('a list of patterns such as ["tmp/", "logs/"]'), 64);
const trimmed = fromText((text) => text.trim());

/**
 * The keys of `cell.toml`. `make reference` writes `docs/reference/cell-toml.md` from them. The order of the rows of `routing`,
 * `capsid` and `limits` is that of their fields in a manifest, so the hashes of packages depend on it.
 *
 * A row's second field says which nodes obey it: see `version_needs.ts`. A key that only the deploying command reads has
 * the first version.
 */
export const CELL_KEYS = {
  service: {
    name: cellKey("cell.name", "0.1.0", SERVICE_NAME, {
      unset: "the file's or the folder's",
      option: "deploy --name",
      doc: "The service's name.",
    }),
    source: cellKey(
      "cell.source",
      "0.1.0",
      text('a relative path in quotes such as "../.."', (path) => /^[^/~]/.test(path)),
      {
        unset: "the folder of this file",
        doc:
          "The folder to [build and pack](../operating/applications.md#one-repository-for-several-services). The other paths are then relative to it.",
      },
    ),
    entry: cellKey("cell.entry", "0.1.0", text("a path in quotes"), {
      unset: "index, main or mod",
      doc: "The source file, relative to the folder. The settings then apply only to this file.",
    }),
    swap: cellKey("cell.swap", "0.1.0", oneOf(["beside", "after"]), {
      unset: "beside, where that works",
      doc:
        "Whether a [new release](../operating/releases.md) starts while the old release still runs, or after it has stopped.",
    }),
    isPublic: cellKey("cell.public", "0.1.0", BOOLEAN, {
      unset: "`false`",
      doc: "Whether [other clusters](../cluster/federation.md) can find the service.",
    }),
    external: cellKey("cell.external", "0.1.0", listOf(text('a list such as ["sharp"]')), {
      doc: "npm packages that a deploy [packs](../services/packing.md) whole instead of bundling them.",
    }),
    files: cellKey("cell.files", "0.1.0", listOf(text('a list such as ["templates/**"]')), {
      doc: "Patterns of further files that a deploy packs, relative to the folder.",
    }),
    exclude: cellKey("cell.exclude", "0.1.0", listOf(EXCLUDED_PATTERN), {
      doc:
        "Patterns of files that a deploy [leaves out](../services/packing.md#leaving-files-out), also of `node_modules`.",
    }),
    writable: cellKey("cell.writable", "0.3.0", listOf(WRITABLE_PATH), {
      doc:
        "Paths beside the code that are [data](../services/packing.md#paths-that-are-data). The first start fills them.",
    }),
    build: cellKey("cell.build", "0.1.0", COMMANDS, {
      example: '["npm", "run", "build"]',
      doc:
        "A command that a deploy runs in the folder before it packs the files, or a list of commands, which can build [for each platform](../services/platforms.md).",
    }),
    env: cellKey("cell.env", "0.1.0", ENVIRONMENT, {
      option: "deploy --env <name=value>",
      flag: {
        short: "-e",
        help: "set a variable, and keep the others; repeatable",
        // Only collect the `--env` arguments here. The deploy parses them later, together with `--env-file`.
        parse: (text, before: string[] = []) => [...before, text],
      },
      doc:
        "Environment variables, also written as the table `[cell.env]`. They are not part of the package. A value may have [`{port}`](../services/programs.md#what-a-program-must-do), or be a [template](../cluster/secrets.md#templates).",
    }),
    secrets: cellKey("cell.secrets", "0.1.0", listOf(SECRET_NAME), {
      doc: "The secrets that the service needs. A deploy changes nothing while one of them is not set.",
    }),
    ...NETWORK_KEYS,
    minReplicas: cellKey("cell.biology.min_replicas", "0.1.0", wholeNumber(0, INSTANCES_MAX), {
      unset: "`--instances`, or 1",
      option: "deploy --min <count>",
      flag: { help: "the minimum of instances; 0 lets the service sleep" },
      doc: "The number of instances that stay when nobody calls. 0 lets the service sleep.",
    }),
    maxReplicas: cellKey("cell.biology.max_replicas", "0.1.0", wholeNumber(1, INSTANCES_MAX), {
      unset: "with a scaling target: 10, or `min_replicas` if that is greater",
      option: "deploy --max <count>",
      flag: { help: "the maximum of instances" },
      doc: "The maximum number of instances, on all nodes together.",
    }),
    idleMs: cellKey("cell.biology.idle_after", "0.1.0", IDLE_TIME, {
      unset: '`"5m"`',
      option: "deploy --idle <duration>",
      flag: { help: "stop instances above the minimum after this idle time", parse: parseIdleOption },
      doc: "An instance above the minimum stops after this time without a call.",
    }),
  },
  // New keys go here. The manifest holds them, so they reach every node and roll back with their release: see `releaseSettings`.
  settings: {
    startTimeoutMs: cellKey("cell.start_timeout", "0.2.0", duration("1s", "1h"), {
      default: 30 * SECOND,
      doc: "How long an instance may [take to start](../operating/releases.md#timeouts) before the agent kills it. " +
        "An image with volumes has 5 minutes by default.",
    }),
    drainTimeoutMs: cellKey("cell.drain_timeout", "0.2.0", duration("1s", DRAIN_TIMEOUT_MAX), {
      default: DRAIN_GRACE_MS,
      doc:
        "How long the calls and signal handlers of an instance may [take to finish](../operating/releases.md#timeouts) when it has to end.",
    }),
    beforeRelease: cellKey("cell.before_release", "0.2.0", COMMAND, {
      example: '["./migrate.ts"]',
      doc:
        "A command that runs once [before a release starts](../operating/releases.md#before-a-release). Its failure stops the release.",
    }),
    beforeReleaseTimeoutMs: cellKey("cell.before_release_timeout", "0.2.0", duration("1s", "1d"), {
      default: 600 * SECOND,
      doc: "How long `before_release` may take.",
    }),
    scrub: cellKey("cell.scrub", "0.5.0", COMMAND, {
      example: '["./scrub.ts"]',
      insteadOfUpgrade: "remove `scrub` from cell.toml",
      doc:
        "A command that [scrubs production's data](../operating/previews.md#scrubbing) in a stage, before it starts.",
    }),
    disposable: cellKey("cell.disposable", "0.5.0", PATTERNS, {
      default: [],
      example: '["tmp/", "logs/"]',
      insteadOfUpgrade: "remove `disposable` from cell.toml",
      doc:
        "Files in the service's folder that may be lost, written as in `.gitignore`. They are no [data](../cluster/placement.md#files): they tie the service to no node, and are neither copied nor backed up.",
    }),
  },
  // The package's manifest also stores the groups `program`, `http` and `image`: see `programSettings`.
  program: {
    command: cellKey("cell.command", "0.2.0", COMMAND, {
      unset: "the TypeScript entry, or the image's Cmd",
      doc:
        "The [program](../services/programs.md) and its arguments. `{host}`, `{port}` and `{data}` are replaced. No shell reads it.",
    }),
    cron: cellKey(
      "cell.cron",
      "0.2.0",
      text('a cron expression in quotes such as "0 3 * * *" or "@daily"', ({ length }) => length <= 256),
      {
        unset: "the command keeps running",
        doc: "The [schedule](../services/schedules.md#programs) on which the command runs to its end.",
      },
    ),
    timeZone: cellKey("cell.time_zone", "0.2.0", text('a time zone in quotes such as "Europe/Berlin"'), {
      unset: '`"UTC"`',
      doc: "The time zone of `cron`.",
    }),
    runTimeoutMs: cellKey("cell.run_timeout", "0.2.0", duration("1s", "7d"), {
      unset: '`"1h"`',
      doc: "How long one run of `cron` may take.",
    }),
    retries: cellKey("cell.retries", "0.2.0", wholeNumber(0, 1000), {
      unset: "`5`",
      doc: "How often a failed run of `cron` is tried again.",
    }),
    stopSignal: cellKey("cell.stop_signal", "0.2.0", STOP_SIGNAL, {
      default: "SIGTERM",
      doc: "The signal that asks the program to end. An image may name another default.",
    }),
    uses: cellKey(
      "cell.uses",
      "0.2.0",
      listOf({ ...SERVICE_NAME, expected: 'a list of at most 32 services such as ["pg"]' }, 32),
      {
        default: [],
        doc:
          "The `[cell.tcp]` and `[cell.http]` services that this service connects to. Each gets a loopback port, named in `NAME_HOST` and `NAME_PORT`.",
      },
    ),
    tcp: cellKey("cell.tcp", "0.2.0", TCP_TABLE, {
      doc: "The table `[cell.tcp]` says that the service speaks another protocol than HTTP at `$PORT`.",
    }),
    ports: cellKey("cell.ports", "0.3.0", PORT_TABLE, {
      doc:
        'Each line leads a [TCP port of the public nodes](../services/ports.md) to a port of the program. `"{port}"` means `$PORT`.',
    }),
  },
  http: HTTP_KEYS,
  image: IMAGE_KEYS,
  health: HEALTH_KEYS,
  // The package's manifest also stores the keys of `[cell.data]`: see `dataSettings`.
  data: {
    copies: cellKey("cell.data.copies", "0.2.0", wholeNumber(1, 7), {
      default: 3,
      doc: "The number of nodes that have the data folder, the service's own node included.",
    }),
    stayUp: cellKey("cell.data.stay_up", { true: "0.4.0" }, BOOLEAN, {
      unset: "`false`",
      insteadOfUpgrade: "remove the line `stay_up = true` from cell.toml",
      doc:
        "Whether the owner [goes on without the other nodes](../services/data.md#a-vps-with-boards-at-home). If the only public node is lost, a person then takes over.",
    }),
    minCopies: cellKey("cell.data.min_copies", "0.2.0", wholeNumber(1, 7), {
      unset: "2; 1 with `stay_up`, and until a second copy has existed",
      doc: "With fewer copies in sync, answers that follow a write wait and then fail.",
    }),
    failover: cellKey("cell.data.failover", { manual: "0.3.0" }, oneOf(["automatic", "manual"]), {
      unset: '`"automatic"`, unless `stay_up` decides otherwise',
      doc:
        "Whether another node takes over from a lost owner by itself. With [manual failover](../services/data.md#manual-failover), the owner runs without a majority.",
    }),
    failoverAfterMs: cellKey("cell.data.failover_after", "0.4.0", duration("5s", "15s"), {
      unset: '`"5s"`, and up to `"15s"` on a machine that has stalled',
      insteadOfUpgrade: "remove `failover_after` from cell.toml",
      doc:
        'How long a lost owner keeps its lease. A shorter one fails over sooner, and tolerates shorter stalls: 2.5 s with `"5s"`, and 6 s with `"15s"`.',
    }),
    exclude: cellKey("cell.data.exclude", "0.2.0", PATTERNS, {
      default: [],
      doc: "Files that are neither copied nor backed up, written as in `.gitignore`.",
    }),
    openFiles: cellKey("cell.data.open_files", { true: "0.3.0" }, BOOLEAN, {
      unset: "on for a program with `[cell.tcp]`, where the machine allows it",
      doc:
        "Whether Cell [intercepts the program's writes](../services/open-files.md), so that it need not reread a file that changes in place. `start_timeout` then defaults to 10 minutes. With `true`, the service runs only on nodes that can intercept.",
    }),
    trustFsync: cellKey("cell.data.trust_fsync", { true: "0.4.0" }, BOOLEAN, {
      default: false,
      insteadOfUpgrade: "remove the line `trust_fsync = true` from cell.toml",
      doc:
        "Whether answers wait only for the writes that the program has synced. It implies `open_files = true`. Set it only if the program syncs before it answers or shows a change, as PostgreSQL does.",
    }),
    // Cell 0.2.0 always behaves as with `wal = true`.
    wal: cellKey("cell.data.wal", { false: "0.3.0" }, BOOLEAN, {
      default: false,
      doc:
        "Whether Cell may [switch a busy SQLite database to WAL mode](../services/data.md#what-cell-does-to-a-database).",
    }),
    backup: cellKey("cell.data.backup", "0.2.0", BACKUP_PLACE, {
      example: '"s3://bucket/shop"',
      doc: "The place of a [backup of its own](../operating/backups.md#a-backup-of-its-own).",
    }),
    backupKeepMs: cellKey("cell.data.backup_keep", "0.2.0", duration("1h", "3650d"), {
      default: 30 * DAY,
      doc: "How far back a restore can go, at least.",
    }),
  },
  scaling: {
    cpuTarget: cellKey("cell.biology.cpu_target", "0.1.0", CPU_TARGET, {
      doc:
        "The target for the CPU use of one instance, as a share of one core. A service with threads may exceed 100 %.",
    }),
    inFlightTarget: cellKey("cell.biology.in_flight_target", "0.1.0", scalingRule("inFlightTarget", numberIn), {
      doc: "The target for concurrent calls of one instance, including queued calls.",
    }),
    rpsTarget: cellKey("cell.biology.rps_target", "0.1.0", scalingRule("rpsTarget", numberIn), {
      doc: "The target for calls per second of one instance.",
    }),
    p99TargetMs: cellKey("cell.biology.p99_target", "0.1.0", scalingRule("p99TargetMs", durationOrZero), {
      doc: "The target for the 99th percentile of call latency. Streams do not count.",
    }),
    memoryTargetBytes: cellKey(
      "cell.biology.memory_target",
      "0.1.0",
      scalingRule("memoryTargetBytes", fromText(parseSizeBytes)),
      {
        doc: "The target for the private memory of one instance. `MB` and `MiB` both mean 1024 × 1024 bytes.",
      },
    ),
    metric: cellKey("cell.biology.metric", "0.1.0", scalingRule("metric", trimmed), {
      doc: "The service's own measure of its load.",
    }),
    metricTarget: cellKey("cell.biology.metric_target", "0.1.0", scalingRule("metricTarget", numberIn), {
      doc: "The target of `metric`.",
    }),
    cooldownMs: cellKey("cell.biology.cooldown", "0.1.0", scalingRule("cooldownMs", durationOrZero), {
      unset: '`"60s"`',
      doc: "Demand has to stay low for this long before instances end.",
    }),
    minReplicasAt: cellKey("cell.biology.min_replicas_at", "0.1.0", MINIMUMS, {
      doc: "Higher minimums for spans of the week: days, times or both.",
    }),
    timeZone: cellKey("cell.biology.time_zone", "0.1.0", scalingRule("timeZone", trimmed), {
      unset: '`"UTC"`',
      doc: "The time zone of `min_replicas_at`.",
    }),
    nearMs: cellKey("cell.cluster.near", "0.2.0", scalingRule("nearMs", durationOrZero), {
      doc:
        "Callers should have an instance within this round trip: [replicas follow them](../cluster/near.md), up to `max_replicas`.",
    }),
  },
  access: {
    // `allow` is required in `[cell.access]`, so that omitting or misspelling it cannot leave the service open to all
    // callers.
    allow: cellKey("cell.access.allow", "0.1.0", ACCESS_LIST, {
      isRequired: true,
      doc:
        'The services that may call. Add `"cell"` for `cell call`. `"*@*"` admits [anyone](../cluster/federation.md#who-may-call).',
    }),
  },
  routing: {
    strategy: cellKey("cell.routing.strategy", "0.1.0", routingOption("strategy", strategyNamed), {
      unset: '`"adaptive"`',
      doc: "How callers [choose an instance](../operating/routing.md#strategies).",
    }),
    key: cellKey("cell.routing.key", "0.1.0", routingOption("key", String), {
      unset: "the first argument",
      doc: "The parameter or field that the strategy `consistent-hash` hashes.",
    }),
    attempts: cellKey("cell.routing.attempts", "0.1.0", routingOption("attempts", Number), {
      unset: "`3`",
      doc: "How often a call is tried at most. 1 turns retries and hedges off.",
    }),
    hedge: cellKey("cell.routing.hedge", "0.1.0", BOOLEAN, {
      unset: "`true`",
      doc: "Whether a slow idempotent call also goes to a second instance.",
    }),
    priority: cellKey("cell.routing.priority", "0.1.0", routingOption("priority", (word) => word.toLowerCase()), {
      unset: '`"medium"`',
      doc: "The priority of calls that inherit none.",
    }),
    subset: cellKey("cell.routing.subset", "0.1.0", routingOption("subset", Number), {
      unset: "16; 256 for round-robin, random and weighted",
      doc: "How many instances one caller connects to.",
    }),
    injectDelayMs: cellKey("cell.routing.inject_delay", "0.1.0", INJECTED_DELAY, {
      doc: "For tests: the delay before a call is sent.",
    }),
    injectDelayShare: cellKey(
      "cell.routing.inject_delay_share",
      "0.1.0",
      routingOption("injectDelayShare", parsePercentage),
      {
        unset: '`"100%"`',
        doc: "The share of calls that `inject_delay` delays.",
      },
    ),
    injectError: cellKey(
      "cell.routing.inject_error",
      "0.1.0",
      routingOption("injectError", (code) => code.toUpperCase().replace(/[- ]/g, "_")),
      {
        doc: "For tests: calls fail with this code and are not sent.",
      },
    ),
    injectErrorShare: cellKey(
      "cell.routing.inject_error_share",
      "0.1.0",
      routingOption("injectErrorShare", parsePercentage),
      {
        unset: '`"100%"`',
        doc: "The share of calls that fail with `inject_error`.",
      },
    ),
  },
  overload: {
    shed: cellKey("cell.routing.shed", "0.1.0", BOOLEAN, {
      default: true,
      doc:
        "Whether the service refuses calls under [overload](../operating/routing.md#overload). Not in `[cell.routing.NAME]`.",
    }),
  },
  capsid: {
    sandbox: cellKey("cell.capsid.sandbox", "0.1.0", oneOf(SANDBOX_CHOICES), {
      default: CAPSID_DEFAULTS.sandbox,
      example: '"auto"',
      doc:
        'The kind of sandbox. `"auto"` takes the best that the machine has. `"required"` demands bubblewrap, with every limit enforced.',
    }),
    network: cellKey("cell.capsid.network", "0.1.0", oneOf(NETWORK_CHOICES), {
      default: CAPSID_DEFAULTS.network,
      example: '"all"',
      doc: "What the service reaches: every address, the services of the cluster, or those of its own node.",
    }),
    read: cellKey("cell.capsid.read", "0.1.0", PATHS, {
      default: [],
      example: '["/srv/photos"]',
      doc: "Absolute paths that the service may read.",
    }),
    write: cellKey("cell.capsid.write", "0.1.0", PATHS, {
      default: [],
      example: '["/srv/photos"]',
      doc: "Absolute paths that the service may read and write.",
    }),
  },
  limits: {
    memoryBytes: cellKey("cell.capsid.memory", "0.1.0", MEMORY, {
      example: '"256MB"',
      doc: "The memory limit of one instance, including its child processes.",
    }),
    cpuShare: cellKey("cell.capsid.cpu", "0.1.0", CPU, {
      example: '"50%"',
      doc: "The CPU limit of one instance, including its child processes.",
    }),
    // The upper bound is the maximum number of process ids on Linux.
    processes: cellKey("cell.capsid.processes", "0.1.0", wholeNumber(1, 2 ** 22), {
      example: "64",
      doc: "The maximum number of processes of one instance.",
    }),
  },
  cluster: {
    keep: cellKey("cell.cluster.keep", "0.1.0", KEEP, {
      option: "deploy --keep <count|mode>",
      flag: { help: "run this many on any nodes; or every-node, exactly-one" },
      doc: "How many replicas run, on nodes that the cluster chooses.",
    }),
    spread: cellKey("cell.cluster.spread", "0.1.0", oneOf(["region", "zone", "node"]), {
      unset: '`"node"`',
      option: "deploy --spread <by>",
      flag: { help: "spread the replicas over regions, zones or nodes", hasChoices: true },
      doc: "Each region, zone or node gets a replica before any gets a second.",
    }),
    where: cellKey(
      "cell.cluster.where",
      "0.1.0",
      refined(listOf(text('a list such as ["disk=ssd"]', () => true)), parseConditions),
      {
        option: "deploy --where <label=value>",
        flag: {
          help: "use only nodes with this label; also !=, or any; repeatable",
          parse: (text, before: string[] = []) =>
            text.trim().toLowerCase() === "any" ? [] : parseConditions([...before, text]),
        },
        doc: "Up to 8 conditions, `key=value` or `key!=value`. A node has to meet all. `--where any` clears them.",
      },
    ),
    replaceAfterMs: cellKey("cell.cluster.replace_after", "0.1.0", REPLACE_AFTER, {
      unset: '`"30s"`',
      option: "deploy --replace-after <duration>",
      flag: { help: "how long to wait for a missing node (default: 30s), or never" },
      doc:
        "How long the cluster waits before it replaces the replicas of a missing node. A service whose only data is on that node waits for its [files](../cluster/placement.md#files).",
    }),
  },
  dependency: {
    authority: cellKey("cell.dependencies.NAME.authority", "0.1.0", AUTHOR_KEY, {
      isRequired: true,
      doc: "The public key of the service's author.",
    }),
    mirrors: cellKey(
      "cell.dependencies.NAME.mirrors",
      "0.1.0",
      listOf(text('a list such as ["github.com/acme/exchange"]')),
      {
        default: [],
        doc: "Git repositories that may have the author's signed records.",
      },
    ),
    service: cellKey("cell.dependencies.NAME.service", "0.1.0", SERVICE_NAME, {
      unset: "NAME",
      doc: "The author's name for the service.",
    }),
  },
} satisfies KeyTable<CellKey>;
