/** The meaning and the consequences of a code. */
export interface FindingRule {
  /** The part that finds it. `scripts/reference/findings_page.ts` describes the groups. */
  readonly group: "state" | "node" | "network" | "kept" | "cluster" | "dashboard";
  /**
   * A "problem" is red on the dashboard and pauses the heartbeat, and a "warning" is yellow. "past" is a warning about a
   * fault that has ended, which is posted only if it recurs. A "note" is neither on the dashboard nor posted.
   */
  readonly severity: "problem" | "warning" | "past" | "note";
  /**
   * With "cluster" it fails `cell health --all`, and with "node" also plain `cell health`. Watchdogs reboot on the
   * latter, so no further code may get "node".
   */
  readonly fails?: "node" | "cluster";
  /** Whether an upgrade is rolled back if the node has it afterwards, and did not have it before. */
  readonly blocksUpgrade?: true;
  /** Whether notifications leave it out although the dashboard shows it. */
  readonly isQuiet?: true;
  /** Whether it is posted for each node that has it. Otherwise the nodes report one and the same fault of a service. */
  readonly isPerNode?: true;
  /** Whether its text begins with the service or instance, and so needs no "SERVICE: " before it. */
  readonly namesService?: true;
  /** For the reference page, in Markdown: what has happened, and what to do. */
  readonly meaning: string;
  readonly advice: string;
}

/** The rule of each code. `make reference` writes `docs/reference/findings.md` from it. */
export const FINDING_RULES = {
  "service-starting": {
    group: "state",
    severity: "note",
    fails: "node",
    blocksUpgrade: true,
    namesService: true,
    meaning: "A service has fewer instances than it should, and the others are starting.",
    advice: "Wait, or read `cell logs SERVICE`.",
  },
  "service-degraded": {
    group: "state",
    severity: "warning",
    fails: "node",
    blocksUpgrade: true,
    namesService: true,
    meaning: "Only some instances of a service work.",
    advice: "`cell ps SERVICE` shows the others.",
  },
  "service-down": {
    group: "state",
    severity: "problem",
    fails: "node",
    blocksUpgrade: true,
    namesService: true,
    meaning: "No instance of a service works on a node.",
    advice: "Read `cell logs SERVICE`. After a deploy, `cell rollback SERVICE` goes back.",
  },
  "instance-degraded": {
    group: "state",
    severity: "warning",
    fails: "node",
    blocksUpgrade: true,
    namesService: true,
    meaning: "An instance runs, and its agent finds it impaired.",
    advice: "`cell ps SERVICE` gives the reason.",
  },
  "instance-down": {
    group: "state",
    severity: "problem",
    fails: "node",
    blocksUpgrade: true,
    namesService: true,
    meaning: "An instance has ended or hangs.",
    advice: "Read `cell logs SERVICE`.",
  },
  "instance-crash-looping": {
    group: "state",
    severity: "problem",
    fails: "node",
    blocksUpgrade: true,
    namesService: true,
    meaning: "An instance ends soon after each start.",
    advice: "Repair the error in `cell logs SERVICE`, or run `cell rollback SERVICE`.",
  },

  "health-check-failing": {
    group: "node",
    severity: "warning",
    fails: "node",
    blocksUpgrade: true,
    namesService: true,
    isPerNode: true,
    meaning: "A program fails its health check.",
    advice: "Read `cell logs SERVICE`, and check what the program depends on.",
  },
  "host-path-changed": {
    group: "node",
    severity: "warning",
    fails: "cluster",
    namesService: true,
    isPerNode: true,
    meaning: "A disk, a share or a device of an image was removed or replaced. The instance still has the old one.",
    advice: "Mount it or plug it in again, and run `cell restart SERVICE`.",
  },
  "program-unavailable": {
    group: "node",
    severity: "warning",
    fails: "cluster",
    namesService: true,
    isPerNode: true,
    meaning:
      "A program without a `health` key answers with 503, as in a maintenance mode, or the command of `[cell.health]` keeps failing. Cell does not restart it.",
    advice:
      "Wait for the maintenance to end, or end it with `cell exec`. A new instance does not start while it answers 503. If the program hangs, run `cell restart`.",
  },
  "keeps-crashing": {
    group: "node",
    severity: "warning",
    fails: "cluster",
    namesService: true,
    isPerNode: true,
    meaning:
      "An instance or a sidecar has twice in a row come up and crashed within a minute. The finding ends when a process has lived clearly longer.",
    advice: "Repair the error in `cell logs SERVICE`, or run `cell rollback SERVICE`.",
  },
  "data-outside-volume": {
    group: "node",
    severity: "warning",
    meaning:
      "An image has written a database or other data outside of its volumes. Its next release, or a move to another node, discards those files.",
    advice:
      "Save the files with `cell exec SERVICE -- tar -cC FOLDER . >saved.tar`. Then add the folder to `[cell] volumes`, deploy with `--yes`, and bring the files back with `cell exec SERVICE -- tar -xC FOLDER <saved.tar`.",
  },
  "network-off": {
    group: "node",
    severity: "problem",
    fails: "node",
    blocksUpgrade: true,
    meaning: "The node's network could not start, or the node was removed from its cluster.",
    advice: "Repair the cause and run `cell restart nucleus`. A removed node needs `cell join` with a new token.",
  },
  "setting-refused": {
    group: "node",
    severity: "warning",
    fails: "cluster",
    meaning: "The agent or a gateway will refuse `node.toml` at its next start, or cannot listen where the file says.",
    advice: "Correct the file before the next reboot, then run `cell restart nucleus`.",
  },
  "secret-missing": {
    group: "node",
    severity: "warning",
    fails: "cluster",
    meaning: "A deployed service lacks a secret that it lists in `[cell] secrets`.",
    advice: "Run `cell secret set SERVICE NAME`, or take the name off the list and deploy.",
  },
  "image-missing": {
    group: "node",
    severity: "warning",
    fails: "cluster",
    isPerNode: true,
    meaning: "A node that may have to take a service over cannot get its image, and keeps trying.",
    advice: "Make room on the node, start a node that has the image, or deploy the service again.",
  },
  "disk-filling": {
    group: "node",
    severity: "warning",
    isPerNode: true,
    meaning: "A disk of the home has little room left, or will be full within a day at its present rate.",
    advice:
      "Enlarge the disk, or delete files that you do not need. `cell data SERVICE` shows the size of a service's data.",
  },
  "disk-full": {
    group: "node",
    severity: "problem",
    fails: "cluster",
    meaning: "A disk of the home has no room, so changes fail and log lines are lost.",
    advice: "Enlarge the disk, or delete files outside the home. The home's `data` and `keys` cannot be replaced.",
  },
  "disk-read-only": {
    group: "node",
    severity: "problem",
    fails: "cluster",
    meaning: "The home's disk is read-only, so nothing can be deployed or started again.",
    advice: "Read `dmesg`. A worn-out card has to be replaced.",
  },
  "disk-hung": {
    group: "node",
    severity: "problem",
    fails: "cluster",
    isPerNode: true,
    meaning: "The disk of a service's folder did not answer when the agent started, so the node does without it.",
    advice: "Repair the disk or its file server, or unmount it. The node uses the folder again as soon as it answers.",
  },
  "sandbox-missing": {
    group: "node",
    severity: "warning",
    namesService: true,
    isPerNode: true,
    meaning: "A service can read the files of the node's user, although its settings do not ask for that.",
    advice:
      "Deploy it again. If the machine has no sandbox, `cell doctor` says what adds one; then run `cell restart SERVICE`.",
  },
  "program-exposed": {
    group: "node",
    severity: "warning",
    meaning: "Other machines reach a program without `[cell.access]`.",
    advice: "Have the program listen at `$HOST`.",
  },
  "port-lost": {
    group: "node",
    severity: "warning",
    blocksUpgrade: true,
    isPerNode: true,
    meaning: "A port of a service has been closed since its last restart or deploy.",
    advice: 'Read `cell logs SERVICE`. If the port was taken, set `swap = "after"` in `cell.toml` and deploy.',
  },
  "site-failing": {
    group: "node",
    severity: "problem",
    fails: "cluster",
    meaning:
      "A gateway has answered most of a service's latest requests with 500, 502, 503 or 504. Up to ten requests of the last minute count, and at least three have failed.",
    advice:
      "Read `cell logs SERVICE` and `cell logs gateway`. Restart or deploy the service if it, or one that it calls, was stopped or removed.",
  },
  "host-taken": {
    group: "node",
    severity: "warning",
    meaning: "Two services claim the same host and path, and only one gets the requests.",
    advice: "Change `[cell.http]` of one of them, and deploy it.",
  },
  "public-port-taken": {
    group: "node",
    severity: "warning",
    meaning: "Two services claim the same public port, and only one gets the connections.",
    advice: "Change `[cell.ports]` of one of them, and deploy it.",
  },
  "public-port-closed": {
    group: "node",
    severity: "warning",
    fails: "cluster",
    isPerNode: true,
    meaning: "The gateway cannot open a port of `[cell.ports]`.",
    advice: "Free the port on that node and deploy again, or choose another one.",
  },
  "listener-closed": {
    group: "node",
    severity: "warning",
    fails: "cluster",
    blocksUpgrade: true,
    isPerNode: true,
    meaning: "The gateway cannot open one of its ports, and keeps trying.",
    advice:
      "Free the port. Or change the address in `[gateway]` of `node.toml`, and run `cell restart nucleus`. An option of `cell deploy gateway` overrides the file.",
  },
  "proxy-without-tokens": {
    group: "node",
    severity: "warning",
    blocksUpgrade: true,
    isPerNode: true,
    meaning: "A proxy publishes the whole gateway, with all services and logs.",
    advice:
      "Set `tokens = true` in `[gateway]` of `node.toml`, and run `cell restart nucleus`. Its clients then need a token.",
  },
  "certificate-missing": {
    group: "node",
    severity: "warning",
    fails: "cluster",
    blocksUpgrade: true,
    meaning: "A published host has no certificate.",
    advice:
      "`cell domains` gives the reason. Check the host's DNS record and port 80, then run `cell domains renew HOST`.",
  },
  "certificate-not-renewed": {
    group: "node",
    severity: "warning",
    blocksUpgrade: true,
    meaning: "The renewal of a certificate has failed.",
    advice: "Repair the cause that `cell domains` gives, then run `cell domains renew HOST`.",
  },
  "certificate-expiring": {
    group: "node",
    severity: "warning",
    blocksUpgrade: true,
    meaning: "A certificate of your own expires soon, or has expired.",
    advice: "Replace it with `cell domains cert`.",
  },
  "certificates-not-shared": {
    group: "node",
    severity: "warning",
    blocksUpgrade: true,
    meaning: "Two public nodes share no certificates or challenges.",
    advice: "Add each node to `managers` in the other's `node.toml`, and run `cell restart nucleus` on both.",
  },
  "certificates-not-stored": {
    group: "node",
    severity: "warning",
    blocksUpgrade: true,
    isPerNode: true,
    meaning: "Certificates cannot be written, and a restart would lose them.",
    advice: "Repair the disk or the permissions of the home.",
  },
  "store-no-majority": {
    group: "node",
    severity: "warning",
    fails: "cluster",
    blocksUpgrade: true,
    meaning: "A member of the store reaches too few of the others.",
    advice:
      "Check `cell members` on the other nodes, and start those that are off. Use `cell consensus recover` only if they are gone for good.",
  },
  "store-replaced": {
    group: "node",
    severity: "warning",
    fails: "cluster",
    blocksUpgrade: true,
    isPerNode: true,
    meaning: "A node has a store of its own, and clients use that of the cluster.",
    advice: "`cell consensus status` on that node says how to save its keys and end it.",
  },
  "store-incomplete": {
    group: "node",
    severity: "warning",
    meaning: "Cell has tried for five minutes to give the store a further member, and a node refuses it.",
    advice: "Remove the cause that the text names. Cell tries again every minute.",
  },
  "writes-failing": {
    group: "node",
    severity: "problem",
    fails: "cluster",
    blocksUpgrade: true,
    meaning:
      "Too few copies of a service's data are in sync to accept writes, or they lack a file that cannot be copied.",
    advice: "Bring back the nodes that `cell data SERVICE` names. For a file, see `cell help guide data`.",
  },
  "copies-missing": {
    group: "node",
    severity: "warning",
    blocksUpgrade: true,
    meaning: "A service's data has fewer copies in sync than `copies` asks for.",
    advice: "Bring back any unreachable node, add a node, or lower `copies`.",
  },
  "single-copy-writes": {
    group: "node",
    severity: "note",
    meaning: "With `min_copies = 1`, a service answers writes that only one node has.",
    advice: "Raise `min_copies` if those writes must survive the loss of that node.",
  },
  "data-without-store": {
    group: "node",
    severity: "warning",
    meaning: "A service has run without the store since a takeover, and cannot fail over.",
    advice: "Repair the store: `cell consensus status` says how.",
  },
  "data-forked": {
    group: "node",
    severity: "problem",
    fails: "cluster",
    isPerNode: true,
    meaning:
      "A node may have writes that the service lacks, after `cell data takeover` or because the owner has booted from an older disk image. Both histories are kept.",
    advice:
      "On that node, compare the named folder with the present data from `cell data pull`, and add what is missing through the service. Then move the folder out of `copies/`, which clears the finding. Push the folder only to give up the present data: `cell data push` replaces all of it, including newer writes.",
  },
  "files-set-aside": {
    group: "node",
    severity: "warning",
    isPerNode: true,
    meaning: "Files that differed from the owner's were moved to a folder of their own.",
    advice:
      "They may be the only copy of some writes. Compare them with the service's files, and move the folder away.",
  },
  "database-slow": {
    group: "node",
    severity: "warning",
    meaning:
      "A SQLite database is not in WAL mode. For most answers Cell has to reread it or to delay its commits. It is still protected.",
    advice: "Run `PRAGMA journal_mode = WAL` in the program. If you cannot change it, set `[cell.data] wal = true`.",
  },
  "writes-missed": {
    group: "node",
    severity: "warning",
    meaning:
      "Within the last day, a file of an intercepted program differed from its copies. Cell has copied it again, but the backup's earlier states may lack the change.",
    advice:
      "Change the files only through the service or `cell exec`. If nothing else has written to them, check the disk.",
  },
  "files-unprotected": {
    group: "node",
    severity: "warning",
    meaning: "Cell cannot copy some files of a service, so the service does not fail over by itself.",
    advice: "`cell data SERVICE` names the files, and `cell help guide data` has the remedies.",
  },
  "backup-failing": {
    group: "node",
    severity: "warning",
    meaning: "The continuous backup of the cluster or of a service's data does not work.",
    advice: "`cell status` or `cell data SERVICE` gives the error. Check the backup's place and its credentials.",
  },
  "backup-down": {
    group: "node",
    severity: "warning",
    fails: "cluster",
    meaning:
      "New writes are not backed up: the place has vanished, another cluster has taken it over, or the backup is five minutes behind.",
    advice: "`cell status` or `cell data SERVICE` gives the cause. Bring the place back, or name a new one.",
  },
  "backup-incomplete": {
    group: "node",
    severity: "warning",
    fails: "cluster",
    meaning:
      "The newest state of a service's backup lacks files that Cell cannot copy, or has only older versions of them.",
    advice: "`cell data SERVICE` says why the files are not protected.",
  },
  "dead-letters": {
    group: "node",
    severity: "warning",
    fails: "cluster",
    isPerNode: true,
    meaning: "A handler has given up on events.",
    advice:
      "`cell events dead` lists them with their errors. Repair the cause and run `cell events retry ID`, or give one up with `cell events drop ID`.",
  },
  "events-wait-for-node": {
    group: "node",
    severity: "warning",
    isPerNode: true,
    meaning: "Events have waited more than a day for a handler whose nodes are all away.",
    advice:
      "Bring the node back, or carry the events there with `cell bundle export`. If it is gone for good, `cell members remove` turns them into dead letters.",
  },
  "events-unreadable": {
    group: "node",
    severity: "problem",
    fails: "cluster",
    meaning: "The node cannot read its stored events.",
    advice: "Check the disk, and read `cell logs nucleus`.",
  },
  "schedule-failed": {
    group: "node",
    severity: "warning",
    fails: "cluster",
    meaning: "The last run of a schedule has failed.",
    advice: "`cell events dead` has the error. Repair it, and run `cell events retry ID`.",
  },
  "schedule-overdue": {
    group: "node",
    severity: "warning",
    fails: "cluster",
    meaning: "A run of a schedule is over two minutes late.",
    advice: "`cell events` says what it waits for.",
  },
  "schedule-run-lost": {
    group: "node",
    severity: "warning",
    fails: "cluster",
    meaning: "A node went silent during a run of a schedule.",
    advice: "Bring the node back. If it is gone for good, run `cell members remove NODE`.",
  },

  "key-copied": {
    group: "network",
    severity: "problem",
    fails: "cluster",
    meaning: "Two machines run with one node's key, as after cloning a card.",
    advice:
      "On the copy, run `cell down`, move the home aside, and join with a new token. Do not use `cell members remove`, which would shut out the original too.",
  },
  "authority-demoted": {
    group: "network",
    severity: "problem",
    fails: "cluster",
    meaning: "The other nodes refuse this node, because the authority that admitted it was demoted.",
    advice: "Run `cell leave`, then `cell join` with a new token.",
  },
  "clock-skewed": {
    group: "network",
    severity: "problem",
    fails: "cluster",
    meaning: "Two nodes ignore each other, because their clocks differ too much.",
    advice: "Compare `date -u` on both, and set the clock that is wrong.",
  },
  "node-renamed": {
    group: "network",
    severity: "warning",
    meaning: "`node.toml` has another name than the one that the node joined with.",
    advice: "Write the former name into `id` again, and run `cell restart nucleus`.",
  },

  "rolling-out": {
    group: "kept",
    severity: "note",
    fails: "cluster",
    meaning: "A release is rolling out.",
    advice: "Wait. `cell status --all` shows the progress.",
  },
  "canary-running": {
    group: "kept",
    severity: "note",
    meaning: "A release runs as a canary.",
    advice: "Wait. After the time of `--observe`, the release rolls out or is undone by itself.",
  },
  "no-release": {
    group: "kept",
    severity: "warning",
    fails: "cluster",
    meaning: "The first release of a service has failed.",
    advice: "Repair the error in `cell logs SERVICE`, and deploy again.",
  },
  "no-node-fits": {
    group: "kept",
    severity: "warning",
    fails: "cluster",
    meaning: "No node meets the conditions of a service.",
    advice: "Change `where`, or give a node what the finding names.",
  },
  "replica-missing": {
    group: "kept",
    severity: "warning",
    fails: "cluster",
    meaning: "A node that should run a replica cannot be reached.",
    advice: "Bring the node back, or wait until the cluster replaces it.",
  },
  "replica-skipped": {
    group: "kept",
    severity: "warning",
    fails: "cluster",
    meaning: "A node does not take the service's release.",
    advice: "Repair the cause that the finding gives on that node.",
  },
  "replica-failed": {
    group: "kept",
    severity: "warning",
    fails: "cluster",
    meaning: "The service's release fails on a node.",
    advice: "Read `cell logs SERVICE --on NODE`.",
  },
  "replica-starting": {
    group: "kept",
    severity: "warning",
    fails: "cluster",
    meaning: "A replica waits or starts.",
    advice: "Wait, or read `cell logs SERVICE --on NODE`.",
  },
  "data-moving": {
    group: "kept",
    severity: "warning",
    fails: "cluster",
    meaning: "A service's data is being copied to its next node.",
    advice: "Wait. `cell data SERVICE` shows the copies.",
  },
  "files-awaited": {
    group: "kept",
    severity: "warning",
    fails: "cluster",
    meaning: "A service waits for a node that has its files.",
    advice: "Bring that node back. Going on without it can lose writes.",
  },
  "files-forked": {
    group: "kept",
    severity: "warning",
    fails: "cluster",
    meaning: "Two sets of a service's files have taken writes.",
    advice: "Copy what you need from the unused set, and move that set away.",
  },
  "secrets-not-merged": {
    group: "kept",
    severity: "warning",
    fails: "cluster",
    meaning: "A service's release lacks the last change of a secret.",
    advice: "Repair the cause that the finding gives, and check `cell secret ls SERVICE`.",
  },
  "kept-note": {
    group: "kept",
    severity: "note",
    meaning: "Something happened that is no fault now, such as an undone release or a start without data.",
    advice: "Check that the result is what you want.",
  },

  "node-failed": {
    group: "cluster",
    severity: "problem",
    fails: "cluster",
    meaning: "The cluster has no sign of life from a node.",
    advice: "Check its power and network. If it is gone for good, run `cell members remove NODE`.",
  },
  "node-silent": {
    group: "cluster",
    severity: "warning",
    fails: "cluster",
    meaning: "A node's agent does not answer from here.",
    advice: "Run `cell health` and `cell doctor` on that node.",
  },
  "node-drained": {
    group: "cluster",
    severity: "note",
    meaning: "A drained node cannot be reached.",
    advice: "When its maintenance is over, start it and run `cell drain NODE --undo`.",
  },
  "node-unmanaged": {
    group: "cluster",
    severity: "note",
    meaning: "A node refuses questions from this one.",
    advice: "Ask on a node that is among its `managers`.",
  },
  "nodes-too-old": {
    group: "cluster",
    severity: "note",
    meaning: "Some nodes are too old to run kept services.",
    advice: "Upgrade them.",
  },
  "records-refused": {
    group: "cluster",
    severity: "note",
    meaning: "This node has refused records about kept services.",
    advice: "Read `cell logs nucleus`, and check the versions in `cell members`.",
  },
  "releases-mixed": {
    group: "cluster",
    severity: "note",
    fails: "cluster",
    namesService: true,
    meaning: "A service that was deployed by hand has an older release on some nodes.",
    advice: "Deploy it again. With `--keep`, nodes catch up by themselves.",
  },
  "agent-silent": {
    group: "cluster",
    severity: "problem",
    fails: "node",
    meaning: "This node's agent hangs, or does not run.",
    advice:
      "Read `cell logs nucleus`. If the agent hangs, end its process with `kill -9 PID`. Then run `cell up`, unless systemd starts it.",
  },

  "instance-silent": {
    group: "dashboard",
    severity: "warning",
    meaning: "An instance has not answered several polls.",
    advice: "Look for blocking work with `cell top` and `cell logs SERVICE`.",
  },
  "instance-restarted": {
    group: "dashboard",
    severity: "past",
    meaning: "An instance had to be started again in the last minute.",
    advice: "`cell logs SERVICE` says why it ended.",
  },
  "service-lost": {
    group: "dashboard",
    severity: "problem",
    meaning: "All instances of a service were on failed nodes.",
    advice: "Bring a node back. With `--keep`, the cluster replaces such instances.",
  },
  "service-short": {
    group: "dashboard",
    severity: "problem",
    meaning: "Fewer replicas of a kept service answer than it should have.",
    advice: "`cell health --all` gives the cause.",
  },
  "service-stopped": {
    group: "dashboard",
    severity: "problem",
    isQuiet: true,
    meaning: "Requests need a service that is stopped.",
    advice: "Run `cell restart SERVICE`.",
  },
  "calls-failing": {
    group: "dashboard",
    severity: "problem",
    meaning: "An instance fails at least 5% of its calls.",
    advice: "Read `cell logs SERVICE`. After a deploy, `cell rollback SERVICE` goes back.",
  },
  "some-calls-failing": {
    group: "dashboard",
    severity: "warning",
    meaning: "An instance fails at least 1% of its calls.",
    advice: "Read `cell logs SERVICE`.",
  },
  "calls-failed": {
    group: "dashboard",
    severity: "past",
    meaning: "A service had failed calls a moment ago.",
    advice: "Read `cell logs SERVICE`.",
  },
  "calls-refused": {
    group: "dashboard",
    severity: "warning",
    meaning: "A service answers nearly all calls with an error.",
    advice: "Check the callers' arguments, and the service's `[cell.access]`.",
  },
  "calls-slow": {
    group: "dashboard",
    severity: "warning",
    isQuiet: true,
    meaning: "Calls take far longer than usual.",
    advice: "Look at the load in `cell top`, and at the dashboard's traces.",
  },
} satisfies Record<string, FindingRule>;

/** The codes that this version knows. */
export type FindingCode = keyof typeof FINDING_RULES;
