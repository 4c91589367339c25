import type { Rules } from "./rule.ts";

/** The consequences that all states share: a service that is not as it should be makes its node unhealthy. */
const UNHEALTHY = { fails: "node", blocksUpgrade: true, namesService: true } as const;

/** The states of services and instances. */
export const STATE_RULES = {
  "service-starting": {
    severity: "note",
    ...UNHEALTHY,
    meaning: "Some instances of a service are still starting.",
    advice: "Wait, or read `cell logs SERVICE`.",
  },
  "service-degraded": {
    severity: "warning",
    ...UNHEALTHY,
    meaning: "Only some instances of a service work.",
    advice: "`cell ps SERVICE` shows the others.",
  },
  "service-down": {
    severity: "problem",
    ...UNHEALTHY,
    meaning: "No instance of a service works on a node.",
    advice: "Read `cell logs SERVICE`. After a deploy, `cell rollback SERVICE` goes back.",
  },
  "instance-degraded": {
    severity: "warning",
    ...UNHEALTHY,
    meaning: "An instance runs, and its agent finds it impaired.",
    advice: "`cell ps SERVICE` gives the reason.",
  },
  "instance-down": {
    severity: "problem",
    ...UNHEALTHY,
    meaning: "An instance has ended or hangs.",
    advice: "Read `cell logs SERVICE`.",
  },
  "instance-crash-looping": {
    severity: "problem",
    ...UNHEALTHY,
    meaning: "An instance ends soon after each start.",
    advice: "Repair the error in `cell logs SERVICE`, or run `cell rollback SERVICE`.",
  },
} satisfies Rules;

/** The faults that an agent finds on its own node. */
export const NODE_RULES = {
  "health-check-failing": {
    severity: "warning",
    fails: "node",
    blocksUpgrade: true,
    namesService: true,
    isPerNode: true,
    meaning: "A program fails its health check.",
    advice: "Read `cell logs SERVICE`, and check what the program depends on.",
  },
  "host-path-changed": {
    severity: "warning",
    fails: "cluster",
    namesService: true,
    isPerNode: true,
    meaning: "A disk, a share or a device of an image was removed or replaced. The instance still has the old one.",
    advice: "Attach it again, and run `cell restart SERVICE`.",
  },
  "program-unavailable": {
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
    severity: "warning",
    fails: "cluster",
    namesService: true,
    isPerNode: true,
    meaning:
      "An instance or a sidecar has twice in a row come up and crashed within a minute. The finding ends once a process lives longer.",
    advice: "Repair the error in `cell logs SERVICE`, or run `cell rollback SERVICE`.",
  },
  "data-outside-volume": {
    severity: "warning",
    meaning:
      "An image has written a database or other data outside of its volumes. Its next release, or a move to another node, discards those files.",
    advice:
      "Save the files with `cell exec SERVICE -- tar -cC FOLDER . >saved.tar`. Then add the folder to `[cell] volumes`, deploy with `--yes`, and bring the files back with `cell exec SERVICE -- tar -xC FOLDER <saved.tar`.",
  },
  "network-off": {
    severity: "problem",
    fails: "node",
    blocksUpgrade: true,
    meaning: "The node's network could not start, or the node was removed from its cluster.",
    advice: "Repair the cause and run `cell restart nucleus`. A removed node needs `cell join` with a new token.",
  },
  "setting-refused": {
    severity: "warning",
    fails: "cluster",
    meaning: "The agent or a gateway will refuse `node.toml` at its next start, or cannot listen where the file says.",
    advice: "Correct the file before the next reboot, then run `cell restart nucleus`.",
  },
  "secret-missing": {
    severity: "warning",
    fails: "cluster",
    meaning: "A deployed service lacks a secret that it lists in `[cell] secrets`.",
    advice: "Run `cell secret set SERVICE NAME`, or take the name off the list and deploy.",
  },
  "image-missing": {
    severity: "warning",
    fails: "cluster",
    isPerNode: true,
    meaning: "A node that may have to take a service over cannot get its image, and keeps trying.",
    advice: "Make room on the node, start a node that has the image, or deploy the service again.",
  },
  "disk-filling": {
    severity: "warning",
    isPerNode: true,
    meaning: "A disk of the home has little room left, or will be full within a day at its present rate.",
    advice: "Enlarge the disk, or delete files that you do not need. `cell health --all` names the largest folders.",
  },
  "disk-full": {
    severity: "problem",
    fails: "cluster",
    meaning: "A disk of the home has no room, so changes fail and log lines are lost.",
    advice:
      "Enlarge the disk, or delete files outside the home or a removed service's data. `cell health --all` names the largest folders. The home's `data` and `keys` cannot be replaced.",
  },
  "disk-read-only": {
    severity: "problem",
    fails: "cluster",
    meaning: "The home's disk is read-only, so nothing can be deployed or started again.",
    advice: "Read `dmesg`. A worn-out card has to be replaced.",
  },
  "disk-hung": {
    severity: "problem",
    fails: "cluster",
    isPerNode: true,
    meaning: "The disk of a service's folder has not answered for 10 s, so the node does without it.",
    advice: "Repair the disk or its file server, or unmount it. The node uses the folder again as soon as it answers.",
  },
  "sandbox-missing": {
    severity: "warning",
    namesService: true,
    isPerNode: true,
    meaning: "A service can read the files of the node's user, although its settings do not ask for that.",
    advice:
      "Deploy it again. If the machine has no sandbox, `cell doctor` says what adds one; then run `cell restart SERVICE`.",
  },
  "program-exposed": {
    severity: "warning",
    meaning: "Other machines reach a program without `[cell.access]`.",
    advice: "Have the program listen at `$HOST`.",
  },
  "port-lost": {
    severity: "warning",
    blocksUpgrade: true,
    isPerNode: true,
    meaning: "A port of a service has been closed since its last restart or deploy.",
    advice: 'Read `cell logs SERVICE`. If the port was taken, set `swap = "after"` in `cell.toml` and deploy.',
  },
  "site-failing": {
    severity: "problem",
    fails: "cluster",
    meaning:
      "A gateway has answered most of a service's latest requests, and at least three, with 500, 502, 503 or 504.",
    advice:
      "Read `cell logs SERVICE` and `cell logs gateway`. Restart or deploy the service if it, or one that it calls, was stopped or removed.",
  },
  "host-taken": {
    severity: "warning",
    meaning: "Two services claim the same host and path, and only one gets the requests.",
    advice: "Change `[cell.http]` of one of them, and deploy it.",
  },
  "public-port-taken": {
    severity: "warning",
    meaning: "Two services claim the same public port, and only one gets the connections.",
    advice: "Change `[cell.ports]` of one of them, and deploy it.",
  },
  "public-port-closed": {
    severity: "warning",
    fails: "cluster",
    isPerNode: true,
    meaning: "The gateway cannot open a port of `[cell.ports]`.",
    advice: "Free the port on that node and deploy again, or choose another one.",
  },
  "listener-closed": {
    severity: "warning",
    fails: "cluster",
    blocksUpgrade: true,
    isPerNode: true,
    meaning: "The gateway cannot open one of its ports, and keeps trying.",
    advice:
      "Free the port. Or change the address in `[gateway]` of `node.toml`, and run `cell restart nucleus`. An option of `cell deploy gateway` overrides the file.",
  },
  "open-unreachable": {
    severity: "warning",
    isPerNode: true,
    meaning:
      "The machine is an author or a host of the open network, and strangers reach it neither directly nor by a relay.",
    advice: "Forward the port that the text names, or let a reachable machine relay, with `[registry] seed = true`.",
  },
  "open-not-offered": {
    severity: "warning",
    meaning: 'A service has `public = true` or `allow = ["*@*"]`, but nobody outside the cluster can find it.',
    advice: "Do what the text says, or remove that setting from its `cell.toml`.",
  },
  "open-reach-untested": {
    severity: "note",
    isPerNode: true,
    meaning: "No other machine has got through to the port of the open network since it was opened.",
    advice: "Call one of its services from another machine. If that fails, open the port in the firewall.",
  },
  "proxy-without-tokens": {
    severity: "warning",
    blocksUpgrade: true,
    isPerNode: true,
    meaning: "A proxy publishes the whole gateway, with all services and logs.",
    advice:
      "Set `tokens = true` in `[gateway]` of `node.toml`, and run `cell restart nucleus`. Its clients then need a token.",
  },
  "certificate-missing": {
    severity: "warning",
    fails: "cluster",
    blocksUpgrade: true,
    meaning: "A published host has no certificate.",
    advice:
      "`cell domains` gives the reason. Check the host's DNS record and port 80, or a wildcard's `_acme-challenge`, then run `cell domains renew HOST`.",
  },
  "certificate-not-renewed": {
    severity: "warning",
    blocksUpgrade: true,
    meaning: "The renewal of a certificate has failed.",
    advice: "Repair the cause that `cell domains` gives, then run `cell domains renew HOST`.",
  },
  "certificate-expiring": {
    severity: "warning",
    blocksUpgrade: true,
    meaning: "A certificate of your own expires soon, or has expired.",
    advice: "Replace it with `cell domains cert`.",
  },
  "certificates-not-shared": {
    severity: "warning",
    blocksUpgrade: true,
    meaning: "Two public nodes share no certificates or challenges.",
    advice: "Add each node to `managers` in the other's `node.toml`, and run `cell restart nucleus` on both.",
  },
  "certificates-not-spared": {
    severity: "note",
    meaning: "No node keeps a spare copy of the certificates, so a new public node would lack them.",
    advice: "Upgrade the node that the finding names, or add it and the public node to each other's `managers`.",
  },
  "no-public-node": {
    severity: "warning",
    fails: "cluster",
    isQuiet: true,
    namesService: true,
    meaning: "No public node is reachable. Unless only this node is cut off, the sites are offline.",
    advice: "Bring the node back. If it is gone for good, run the commands that the finding gives.",
  },
  "public-node-irreplaceable": {
    severity: "note",
    meaning: "The only public node is the only authority and has no backup, so no machine could replace it.",
    advice: "Run `cell backup --to PLACE`, or make another node an authority with `cell members promote`.",
  },
  "certificates-not-stored": {
    severity: "warning",
    blocksUpgrade: true,
    isPerNode: true,
    meaning: "Certificates cannot be written, and a restart would lose them.",
    advice: "Repair the disk or the permissions of the home.",
  },
  "store-no-majority": {
    severity: "warning",
    fails: "cluster",
    blocksUpgrade: true,
    meaning: "A member of the store reaches too few of the others.",
    advice:
      "Check `cell members` on the other nodes, and start those that are off. Use `cell consensus recover` only if they are gone for good.",
  },
  "store-replaced": {
    severity: "warning",
    fails: "cluster",
    blocksUpgrade: true,
    isPerNode: true,
    meaning: "A node has a store of its own, and clients use that of the cluster.",
    advice: "`cell consensus status` on that node says how to save its keys and end it.",
  },
  "store-incomplete": {
    severity: "warning",
    meaning: "Cell has tried for five minutes to give the store a further member, and a node refuses it.",
    advice: "Remove the cause that the text names. Cell tries again every minute.",
  },
  "writes-failing": {
    severity: "problem",
    fails: "cluster",
    blocksUpgrade: true,
    meaning:
      "Too few copies of a service's data are in sync to accept writes, or they lack a file that cannot be copied.",
    advice: "Bring back the nodes that `cell data SERVICE` names. For a file, see `cell help guide data`.",
  },
  "copies-missing": {
    severity: "warning",
    blocksUpgrade: true,
    meaning: "A service's data has fewer copies in sync than `copies` asks for.",
    advice: "Bring back any unreachable node, add a node, or lower `copies`.",
  },
  "single-copy-writes": {
    severity: "note",
    meaning: "With `min_copies = 1`, a service answers writes that only one node has.",
    advice: "Raise `min_copies` if those writes must survive the loss of that node.",
  },
  "data-without-store": {
    severity: "warning",
    meaning: "A service has run without the store since a takeover, and cannot fail over.",
    advice: "Repair the store: `cell consensus status` says how.",
  },
  "data-forked": {
    severity: "problem",
    fails: "cluster",
    isPerNode: true,
    meaning:
      "A node may have writes that the service lacks, after `cell data takeover` or because the owner has booted from an older disk image. Both histories are kept.",
    advice:
      "On that node, compare the named folder with the present data from `cell data pull`, and add what is missing through the service. Then move the folder out of `copies/`, which clears the finding. Push the folder only to give up the present data: `cell data push` replaces all of it, including newer writes.",
  },
  "files-set-aside": {
    severity: "warning",
    isPerNode: true,
    meaning: "Files that differed from the owner's were moved to a folder of their own.",
    advice:
      "They may be the only copy of some writes. Compare them with the service's files, and move the folder away.",
  },
  "database-slow": {
    severity: "warning",
    meaning:
      "A SQLite database is not in WAL mode. For most answers Cell has to reread it or to delay its commits. It is still protected.",
    advice: "Run `PRAGMA journal_mode = WAL` in the program. If you cannot change it, set `[cell.data] wal = true`.",
  },
  "writes-missed": {
    severity: "warning",
    meaning:
      "Within the last day, a file of an intercepted program differed from its copies. Cell has copied it again, but the backup's earlier states may lack the change.",
    advice:
      "Change the files only through the service or `cell exec`. If nothing else has written to them, check the disk.",
  },
  "files-unprotected": {
    severity: "warning",
    meaning: "Cell cannot copy some files of a service, so the service does not fail over by itself.",
    advice: "`cell data SERVICE` names the files, and `cell help guide data` has the remedies.",
  },
  "backup-failing": {
    severity: "warning",
    meaning: "The backup of the cluster or of a service's data does not work.",
    advice: "`cell status` or `cell data SERVICE` gives the error. Check the backup's place and its credentials.",
  },
  "backup-down": {
    severity: "warning",
    fails: "cluster",
    meaning:
      "New writes are not backed up: the place has vanished, another cluster has taken it over, or the backup is a minute behind.",
    advice: "`cell status` or `cell data SERVICE` gives the cause. Bring the place back, or name a new one.",
  },
  "backup-incomplete": {
    severity: "warning",
    fails: "cluster",
    meaning:
      "The backup lacks something that you have not excluded: a host folder, code or secrets, or files that Cell cannot copy.",
    advice: "`cell status` names it, and `cell data SERVICE` says why files are not protected.",
  },
  "dead-letters": {
    severity: "warning",
    fails: "cluster",
    isPerNode: true,
    meaning: "A handler has given up on events.",
    advice:
      "`cell events dead` lists them with their errors. Repair the cause and run `cell events retry ID`, or give one up with `cell events drop ID`.",
  },
  "runs-failed": {
    severity: "warning",
    fails: "cluster",
    meaning: "Runs of a workflow have failed.",
    advice:
      "`cell runs SERVICE --state failed` lists them with their errors. Repair the cause and run `cell runs SERVICE --retry`, or give one up with `cell runs SERVICE KEY --cancel`.",
  },
  "events-wait-for-node": {
    severity: "warning",
    isPerNode: true,
    meaning: "Events have waited more than a day for a handler whose nodes are all away.",
    advice:
      "Bring the node back, or carry the events there with `cell bundle export`. If it is gone for good, `cell members remove` turns them into dead letters.",
  },
  "events-unreadable": {
    severity: "problem",
    fails: "cluster",
    meaning: "The node cannot read its stored events.",
    advice: "Check the disk, and read `cell logs nucleus`.",
  },
  "schedule-failed": {
    severity: "warning",
    fails: "cluster",
    meaning: "The last run of a schedule has failed.",
    advice: "`cell events dead` has the error. Repair it, and run `cell events retry ID`.",
  },
  "schedule-overdue": {
    severity: "warning",
    fails: "cluster",
    meaning: "A run of a schedule is over two minutes late.",
    advice: "`cell events` says what it waits for.",
  },
  "schedule-run-lost": {
    severity: "warning",
    fails: "cluster",
    meaning: "A node went silent during a run of a schedule.",
    advice: "Bring the node back. If it is gone for good, run `cell members remove NODE`.",
  },
} satisfies Rules;

/** The faults of a node's place in its cluster. */
export const NETWORK_RULES = {
  "key-copied": {
    severity: "problem",
    fails: "cluster",
    meaning: "Two machines run with one node's key, as after cloning a card.",
    advice:
      "On the copy, run `cell down`, move the home aside, and join with a new token. Do not use `cell members remove`, which would shut out the original too.",
  },
  "authority-demoted": {
    severity: "problem",
    fails: "cluster",
    meaning: "The other nodes refuse this node, because the authority that admitted it was demoted.",
    advice: "Run `cell leave`, then `cell join` with a new token.",
  },
  "clock-skewed": {
    severity: "problem",
    fails: "cluster",
    meaning: "Two nodes ignore each other, because their clocks differ too much.",
    advice: "Compare `date -u` on both, and set the clock that is wrong.",
  },
  "node-outdated": {
    severity: "problem",
    fails: "cluster",
    meaning: "Another node's version of Cell is too old for this cluster.",
    advice: "Stop all nodes, replace their binaries, and start them.",
  },
  "node-renamed": {
    severity: "warning",
    meaning: "`node.toml` has another name than the one that the node joined with.",
    advice: "Write the former name into `id`, and run `cell restart nucleus`.",
  },
} satisfies Rules;
