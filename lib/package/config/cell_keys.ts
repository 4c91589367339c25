import {
  DAY,
  DRAIN_GRACE_MS,
  DRAIN_TIMEOUT_MAX,
  MIB,
  parseConditions,
  parseDurationMs,
  parsePercentage,
  parseSizeBytes,
  SECOND,
  TIMER_MS_MAX,
} from "../../base/mod.ts";
import { INSTANCES_MAX } from "../../host/home/mod.ts";
import { CAPSID_DEFAULTS, NETWORK_CHOICES, SANDBOX_CHOICES } from "../../host/sandbox/mod.ts";
import {
  between,
  BOOLEAN,
  duration,
  fromText,
  isTable,
  key,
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
  SECRET_NAME,
  SERVICE_NAME,
} from "./cell_value_types.ts";
import { IMAGE_KEYS } from "./image_keys.ts";
import {
  COMMAND,
  COMMANDS,
  EXCLUDED_PATTERN,
  HOSTS,
  INNER_PATH,
  PATH_PREFIX,
  PORT_TABLE,
  REQUEST_TARGET,
  STOP_SIGNAL,
  TCP_TABLE,
  WRITABLE_PATH,
} from "./program_value_types.ts";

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
const MEMORY = between(
  32 * MIB,
  Number.MAX_SAFE_INTEGER,
  "a size in quotes of at least 32MB, which an idle worker needs",
  fromText(parseSizeBytes),
);
/**
 * The value type of a sandbox's CPU limit. The minimum is 1 %, since the kernel grants no less than 1 ms in each 100
 * ms. A bare 50 is refused: it could mean half a core or fifty.
 */
const CPU = between(
  0.01,
  1024,
  'a share of one core in quotes, at least "1%"',
  fromText((share) => share.includes("%") ? parsePercentage(share) : undefined),
);
const BACKUP_PLACE = text(
  '"s3://BUCKET/PREFIX" with letters, digits and ._-/ only, or the absolute path of a folder',
  (place) => /^(?:s3:\/\/\w[\w./-]*|\/.+)$/.test(place) && !/\/\.\.?(?:\/|$)/.test(place),
);
const trimmed = fromText((text) => text.trim());

/**
 * The keys of `cell.toml`. `make reference` writes `docs/reference/cell-toml.md` from them. The order of the rows of `routing`,
 * `capsid` and `limits` is that of their fields in a manifest, so the hashes of packages depend on it.
 */
export const CELL_KEYS = {
  service: {
    name: key("cell.name", SERVICE_NAME, {
      unset: "the file's or the folder's",
      option: "deploy --name",
      doc: "The service's name.",
    }),
    source: key("cell.source", text('a relative path in quotes such as "../.."', (path) => /^[^/~]/.test(path)), {
      unset: "the folder of this file",
      doc:
        "The folder to [build and pack](../operating/applications.md#one-repository-for-several-services). The other paths are then relative to it.",
    }),
    entry: key("cell.entry", text("a path in quotes"), {
      unset: "index, main or mod",
      doc: "The source file, relative to the folder. The settings then apply only to this file.",
    }),
    swap: key("cell.swap", oneOf(["beside", "after"]), {
      unset: "beside, where that works",
      doc:
        "Whether a [new release](../operating/releases.md) starts while the old release still runs, or after it has stopped.",
    }),
    isPublic: key("cell.public", BOOLEAN, {
      unset: "`false`",
      doc: "Whether [other clusters](../cluster/federation.md) can find the service.",
    }),
    external: key("cell.external", listOf(text('a list such as ["sharp"]')), {
      doc: "npm packages that a deploy [packs](../services/packing.md) whole instead of bundling them.",
    }),
    files: key("cell.files", listOf(text('a list such as ["templates/**"]')), {
      doc: "Patterns of further files that a deploy packs, relative to the folder.",
    }),
    exclude: key("cell.exclude", listOf(EXCLUDED_PATTERN), {
      doc:
        "Patterns of files that a deploy [leaves out](../services/packing.md#leaving-files-out), also of `node_modules`.",
    }),
    writable: key("cell.writable", listOf(WRITABLE_PATH), {
      doc:
        "Paths beside the code that are [data](../services/packing.md#paths-that-are-data). The first start fills them.",
    }),
    build: key("cell.build", COMMANDS, {
      example: '["npm", "run", "build"]',
      doc:
        "A command that a deploy runs in the folder before it packs the files, or a list of commands, which can build [for each platform](../services/platforms.md).",
    }),
    env: key("cell.env", ENVIRONMENT, {
      option: "deploy --env <name=value>",
      flag: {
        short: "-e",
        help: "set a variable; replaces all earlier ones; repeatable",
        // Only collect the `--env` arguments here. The deploy parses them later, together with `--env-file`.
        parse: (text, before: string[] = []) => [...before, text],
      },
      doc:
        "Environment variables, also written as the table `[cell.env]`. They are not part of the package. A value may be a [template](../cluster/secrets.md#templates).",
    }),
    secrets: key("cell.secrets", listOf(SECRET_NAME), {
      doc: "The secrets that the service needs. A deploy changes nothing while one of them is not set.",
    }),
    minReplicas: key("cell.biology.min_replicas", wholeNumber(0, INSTANCES_MAX), {
      unset: "`--instances`, or 1",
      option: "deploy --min <count>",
      flag: { help: "the minimum of instances; 0 lets the service sleep" },
      doc: "The number of instances that stay when nobody calls. 0 lets the service sleep.",
    }),
    maxReplicas: key("cell.biology.max_replicas", wholeNumber(1, INSTANCES_MAX), {
      unset: "with a scaling target: 10, or `min_replicas` if that is greater",
      option: "deploy --max <count>",
      flag: { help: "the maximum of instances" },
      doc: "The maximum number of instances: in the cluster for a kept service, else on each node.",
    }),
    idleMs: key("cell.biology.idle_after", IDLE_TIME, {
      unset: '`"5m"`',
      option: "deploy --idle <duration>",
      flag: { help: "stop instances above the minimum after this idle time", parse: parseIdleOption },
      doc: "An instance above the minimum stops after this time without a call.",
    }),
  },
  // New keys go here. The manifest holds them, so they reach every node and roll back with their release: see `releaseSettings`.
  settings: {
    startTimeoutMs: key("cell.start_timeout", duration("1s", "1h"), {
      default: 30 * SECOND,
      doc: "How long an instance may [take to start](../operating/releases.md#timeouts) before the agent kills it.",
    }),
    drainTimeoutMs: key("cell.drain_timeout", duration("1s", DRAIN_TIMEOUT_MAX), {
      default: DRAIN_GRACE_MS,
      doc:
        "How long the calls and signal handlers of an instance may [take to finish](../operating/releases.md#timeouts) when it has to end.",
    }),
    beforeRelease: key("cell.before_release", COMMAND, {
      example: '["./migrate.ts"]',
      doc:
        "A command that runs once [before a release starts](../operating/releases.md#before-a-release). Its failure stops the release.",
    }),
    beforeReleaseTimeoutMs: key("cell.before_release_timeout", duration("1s", "1d"), {
      default: 600 * SECOND,
      doc: "How long `before_release` may take.",
    }),
  },
  // The package's manifest also stores the groups `program`, `http` and `image`: see `programSettings`.
  program: {
    command: key("cell.command", COMMAND, {
      unset: "the TypeScript entry, or the image's Cmd",
      doc:
        "The [program](../services/programs.md) and its arguments. `{host}`, `{port}` and `{data}` are replaced. No shell reads it.",
    }),
    cron: key(
      "cell.cron",
      text('a cron expression in quotes such as "0 3 * * *" or "@daily"', ({ length }) => length <= 256),
      {
        unset: "the command keeps running",
        doc: "The [schedule](../services/schedules.md#programs) on which the command runs to its end.",
      },
    ),
    timeZone: key("cell.time_zone", text('a time zone in quotes such as "Europe/Berlin"'), {
      unset: '`"UTC"`',
      doc: "The time zone of `cron`.",
    }),
    runTimeoutMs: key("cell.run_timeout", duration("1s", "7d"), {
      unset: '`"1h"`',
      doc: "How long one run of `cron` may take.",
    }),
    retries: key("cell.retries", wholeNumber(0, 1000), {
      unset: "`5`",
      doc: "How often a failed run of `cron` is tried again.",
    }),
    stopSignal: key("cell.stop_signal", STOP_SIGNAL, {
      default: "SIGTERM",
      doc: "The signal that asks the program to end. An image may name another default.",
    }),
    uses: key("cell.uses", listOf({ ...SERVICE_NAME, expected: 'a list of at most 32 services such as ["pg"]' }, 32), {
      default: [],
      doc:
        "The `[cell.tcp]` and `[cell.http]` services that this service connects to. Each gets a loopback port, named in `NAME_HOST` and `NAME_PORT`.",
    }),
    tcp: key("cell.tcp", TCP_TABLE, {
      doc: "The table `[cell.tcp]` says that the service speaks another protocol than HTTP at `$PORT`.",
    }),
    ports: key("cell.ports", PORT_TABLE, {
      doc:
        'Each line leads a [TCP port of the public nodes](../services/ports.md) to a port of the program. `"{port}"` means `$PORT`.',
    }),
  },
  http: {
    hosts: key("cell.http.hosts", HOSTS, {
      default: [],
      doc: "The host names under which gateways [publish the service](../services/http.md). One may begin with `*.`.",
    }),
    redirectFrom: key("cell.http.redirect_from", HOSTS, {
      doc: "Host names that [redirect](../services/sites.md#redirects) to the first name in `hosts`.",
    }),
    password: key("cell.http.password", { ...SECRET_NAME, expected: 'the name of a secret, such as "SITE_PASSWORD"' }, {
      doc: "The name of the secret that visitors need as their [password](../services/sites.md#a-password).",
    }),
    errorPage: key("cell.http.error_page", INNER_PATH, {
      doc: "An HTML file that gateways show [while the service cannot answer](../services/sites.md#an-error-page).",
    }),
    path: key("cell.http.path", PATH_PREFIX, {
      default: "/",
      doc: "The prefix of the service's paths at its hosts. The longest prefix wins. The program sees the whole path.",
    }),
    health: key("cell.http.health", REQUEST_TARGET, {
      unset: "any answer below 500 at `path`",
      doc: "The path of the health check. It has to answer with a status below 400.",
    }),
    static: key("cell.http.static", INNER_PATH, {
      doc: "A folder of static files. A request that matches a file does not reach the program.",
    }),
    spa: key("cell.http.spa", BOOLEAN, {
      default: false,
      doc: "Whether `index.html` answers for pages that have no file.",
    }),
    sticky: key("cell.http.sticky", BOOLEAN, {
      unset: "`false`",
      doc: "Whether a cookie keeps each visitor with one instance.",
    }),
    methods: key("cell.http.methods", PATH_PREFIX, { doc: "The path below which browsers call the typed methods." }),
  },
  image: IMAGE_KEYS,
  // The package's manifest also stores the keys of `[cell.data]`: see `dataSettings`.
  data: {
    copies: key("cell.data.copies", wholeNumber(1, 7), {
      default: 3,
      doc: "The number of nodes that have the data folder, the service's own node included.",
    }),
    stayUp: key("cell.data.stay_up", BOOLEAN, {
      unset: "`false`",
      doc:
        "Whether the owner [goes on without the other nodes](../services/data.md#a-vps-with-boards-at-home). If the only public node is lost, a person then takes over.",
    }),
    minCopies: key("cell.data.min_copies", wholeNumber(1, 7), {
      unset: "2; 1 with `stay_up`, and until a second copy has existed",
      doc: "With fewer copies in sync, answers that follow a write wait and then fail.",
    }),
    failover: key("cell.data.failover", oneOf(["automatic", "manual"]), {
      unset: '`"automatic"`, unless `stay_up` decides otherwise',
      doc:
        "Whether another node takes over from a lost owner by itself. With [manual failover](../services/data.md#manual-failover), the owner runs without a majority.",
    }),
    exclude: key("cell.data.exclude", listOf(text('a list of patterns such as ["tmp/", "*.log"]'), 64), {
      default: [],
      doc: "Files that are neither copied nor backed up, written as in `.gitignore`.",
    }),
    openFiles: key("cell.data.open_files", BOOLEAN, {
      default: false,
      doc:
        "Whether Cell copies [files that the program changes in place](../services/open-files.md), as PostgreSQL does. `start_timeout` then defaults to 10 minutes.",
    }),
    wal: key("cell.data.wal", BOOLEAN, {
      default: false,
      doc:
        "Whether Cell may [switch a busy SQLite database to WAL mode](../services/data.md#what-cell-does-to-a-database).",
    }),
    backup: key("cell.data.backup", BACKUP_PLACE, {
      example: '"s3://bucket/shop"',
      doc: "The place of the continuous [backup](../operating/data-backups.md).",
    }),
    backupKeepMs: key("cell.data.backup_keep", duration("1h", "3650d"), {
      default: 30 * DAY,
      doc: "How far back a restore can go, at least.",
    }),
  },
  scaling: {
    cpuTarget: key("cell.biology.cpu_target", CPU_TARGET, {
      doc:
        "The target for the CPU use of one instance, as a share of one core. A service with threads may exceed 100 %.",
    }),
    inFlightTarget: key("cell.biology.in_flight_target", scalingRule("inFlightTarget", numberIn), {
      doc: "The target for concurrent calls of one instance, including queued calls.",
    }),
    rpsTarget: key("cell.biology.rps_target", scalingRule("rpsTarget", numberIn), {
      doc: "The target for calls per second of one instance.",
    }),
    p99TargetMs: key("cell.biology.p99_target", scalingRule("p99TargetMs", durationOrZero), {
      doc: "The target for the 99th percentile of call latency. Streams do not count.",
    }),
    memoryTargetBytes: key("cell.biology.memory_target", scalingRule("memoryTargetBytes", fromText(parseSizeBytes)), {
      doc: "The target for the private memory of one instance. `MB` and `MiB` both mean 1024 × 1024 bytes.",
    }),
    metric: key("cell.biology.metric", scalingRule("metric", trimmed), {
      doc: "The service's own measure of its load.",
    }),
    metricTarget: key("cell.biology.metric_target", scalingRule("metricTarget", numberIn), {
      doc: "The target of `metric`.",
    }),
    cooldownMs: key("cell.biology.cooldown", scalingRule("cooldownMs", durationOrZero), {
      unset: '`"60s"`',
      doc: "Demand has to stay low for this long before instances end.",
    }),
    minReplicasAt: key("cell.biology.min_replicas_at", MINIMUMS, {
      doc: "Higher minimums for spans of the week: days, times or both.",
    }),
    timeZone: key("cell.biology.time_zone", scalingRule("timeZone", trimmed), {
      unset: '`"UTC"`',
      doc: "The time zone of `min_replicas_at`.",
    }),
    nearMs: key("cell.cluster.near", scalingRule("nearMs", durationOrZero), {
      doc:
        "Callers should have an instance within this round trip: [replicas follow them](../cluster/near.md), up to `max_replicas`.",
    }),
  },
  access: {
    // `allow` is required in `[cell.access]`, so that omitting or misspelling it cannot leave the service open to all
    // callers.
    allow: key("cell.access.allow", ACCESS_LIST, {
      isRequired: true,
      doc: 'The services that may call. Add `"cell"` for `cell call`.',
    }),
  },
  routing: {
    strategy: key("cell.routing.strategy", routingOption("strategy", strategyNamed), {
      unset: '`"adaptive"`',
      doc: "How callers [choose an instance](../operating/routing.md#strategies).",
    }),
    key: key("cell.routing.key", routingOption("key", String), {
      unset: "the first argument",
      doc: "The parameter or field that the strategy `consistent-hash` hashes.",
    }),
    attempts: key("cell.routing.attempts", routingOption("attempts", Number), {
      unset: "`3`",
      doc: "How often a call is tried at most. 1 turns retries and hedges off.",
    }),
    hedge: key("cell.routing.hedge", BOOLEAN, {
      unset: "`true`",
      doc: "Whether a slow idempotent call also goes to a second instance.",
    }),
    priority: key("cell.routing.priority", routingOption("priority", (word) => word.toLowerCase()), {
      unset: '`"medium"`',
      doc: "The priority of calls that inherit none.",
    }),
    subset: key("cell.routing.subset", routingOption("subset", Number), {
      unset: "16; 256 for round-robin, random and weighted",
      doc: "How many instances one caller connects to.",
    }),
    injectDelayMs: key("cell.routing.inject_delay", INJECTED_DELAY, {
      doc: "For tests: the delay before a call is sent.",
    }),
    injectDelayShare: key("cell.routing.inject_delay_share", routingOption("injectDelayShare", parsePercentage), {
      unset: '`"100%"`',
      doc: "The share of calls that `inject_delay` delays.",
    }),
    injectError: key(
      "cell.routing.inject_error",
      routingOption("injectError", (code) => code.toUpperCase().replace(/[- ]/g, "_")),
      {
        doc: "For tests: calls fail with this code and are not sent.",
      },
    ),
    injectErrorShare: key("cell.routing.inject_error_share", routingOption("injectErrorShare", parsePercentage), {
      unset: '`"100%"`',
      doc: "The share of calls that fail with `inject_error`.",
    }),
  },
  overload: {
    shed: key("cell.routing.shed", BOOLEAN, {
      default: true,
      doc:
        "Whether the service refuses calls under [overload](../operating/routing.md#overload). Not in `[cell.routing.NAME]`.",
    }),
  },
  capsid: {
    sandbox: key("cell.capsid.sandbox", oneOf(SANDBOX_CHOICES), {
      default: CAPSID_DEFAULTS.sandbox,
      example: '"auto"',
      doc:
        'The kind of sandbox. `"auto"` takes the best that the machine has. `"required"` demands bubblewrap, with every limit enforced.',
    }),
    network: key("cell.capsid.network", oneOf(NETWORK_CHOICES), {
      default: CAPSID_DEFAULTS.network,
      example: '"all"',
      doc: "What the service reaches: every address, the services of the cluster, or those of its own node.",
    }),
    read: key("cell.capsid.read", PATHS, {
      default: [],
      example: '["/srv/photos"]',
      doc: "Absolute paths that the service may read.",
    }),
    write: key("cell.capsid.write", PATHS, {
      default: [],
      example: '["/srv/photos"]',
      doc: "Absolute paths that the service may read and write.",
    }),
  },
  limits: {
    memoryBytes: key("cell.capsid.memory", MEMORY, {
      example: '"256MB"',
      doc: "The memory limit of one instance, including its child processes.",
    }),
    cpuShare: key("cell.capsid.cpu", CPU, {
      example: '"50%"',
      doc: "The CPU limit of one instance, including its child processes.",
    }),
    // The upper bound is the maximum number of process ids on Linux.
    processes: key("cell.capsid.processes", wholeNumber(1, 2 ** 22), {
      example: "64",
      doc: "The maximum number of processes of one instance.",
    }),
  },
  cluster: {
    keep: key("cell.cluster.keep", KEEP, {
      option: "deploy --keep <count|mode>",
      flag: { help: "the cluster keeps this many running; or every-node, exactly-one" },
      doc: "How many replicas the cluster keeps running.",
    }),
    spread: key("cell.cluster.spread", oneOf(["region", "zone", "node"]), {
      unset: '`"node"`',
      option: "deploy --spread <by>",
      flag: { help: "spread the replicas over regions, zones or nodes", hasChoices: true },
      doc: "Each region, zone or node gets a replica before any gets a second.",
    }),
    where: key(
      "cell.cluster.where",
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
    replaceAfterMs: key("cell.cluster.replace_after", REPLACE_AFTER, {
      unset: '`"30s"`',
      option: "deploy --replace-after <duration>",
      flag: { help: "how long to wait for a missing node (default: 30s), or never" },
      doc:
        "How long the cluster waits before it replaces the replicas of a missing node. Without this key, a single replica waits for its [files](../cluster/kept-services.md#files).",
    }),
  },
  dependency: {
    authority: key("cell.dependencies.NAME.authority", AUTHOR_KEY, {
      isRequired: true,
      doc: "The public key of the service's author.",
    }),
    mirrors: key("cell.dependencies.NAME.mirrors", listOf(text('a list such as ["github.com/acme/exchange"]')), {
      default: [],
      doc: "Git repositories that may have the author's signed records.",
    }),
    service: key("cell.dependencies.NAME.service", SERVICE_NAME, {
      unset: "NAME",
      doc: "The author's name for the service.",
    }),
  },
};
