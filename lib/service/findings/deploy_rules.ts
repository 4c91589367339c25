import type { FindingRule, Rules } from "./rule.ts";

const warning = (advice: string): FindingRule => ({ severity: "warning", advice });
const question = (advice: string): FindingRule => ({ severity: "warning", asks: true, advice });
const note = (advice: string): FindingRule => ({ severity: "note", advice });
const detail = (advice: string): FindingRule => ({ severity: "note", isQuiet: true, advice });

/** The findings that only a deploy has. For a fault that `cell health` finds too, a deploy uses that fault's code. */
export const DEPLOY_RULES = {
  // The source and its build
  "build-command": note("Read the build's output if the deploy fails."),
  "build-note": detail("Check that the package holds what you expect."),
  "build-warning": warning("Change the source or `cell.toml` as the sentence says."),
  "config-ignored": warning("Deploy the folder of the inner `cell.toml` by itself."),
  "parent-config-ignored": question("Deploy the folder of that `cell.toml`, so that its settings apply."),
  "env-file-unread": warning("Pass the file with `--env-file`, or set its values as secrets."),
  "guards-kept": note("Write a `cell.toml`, or negate the option, to change a guard."),
  "image-kept": detail("Deploy with `--pull` to take the tag's newest image."),
  "import-stale": warning("Run `cell import` again, or carry the change over by hand."),
  "macro-expansion": warning("Review the macro's output with `cell expand`."),
  "processes-ignored": warning("Run `cell import` to deploy every process that the file lists."),
  "native-misfit": warning("Build the native modules for the nodes' platform."),
  "platform-assumed": warning("Deploy again when the silent node is back."),
  "untrusted-file": warning("Check the owner and the permissions of the file that was passed over."),
  "variable-replaced": warning("Remove the variable, which Cell sets itself."),

  // The checks
  "allow-from-pending": warning("Wait for the roll-out: an undone release takes `allow_from` with it."),
  "breaking-allowed": warning("Deploy the callers with the new types."),
  "capacity-unknown": warning("Check that the silent nodes have room for the service."),
  "deploy-unfinished": note("Let this deploy finish, which completes the earlier one."),
  "event-problems-forced": warning("Deploy the event's publishers and handlers with matching types."),
  "events-shared": warning("Rename the event if the two applications should not share it."),
  "events-waiting": warning("Let the handler finish its backlog first; `cell events` shows it."),
  "imports-unknown": warning("Deploy the named services again, so that their imports are checked."),
  "majority-behind-router": warning("Put more nodes outside of that router's network."),
  "mixed-machines": warning("Choose one kind of machine with `where`, or test on each."),
  "opens-port": note("Remove the port from `[cell.ports]` if it should not be public."),
  "owned-by-app": note("Deploy the whole application, or name yours in `[app] name`."),
  "not-sticky": warning("Set `sticky = true` in `[cell.http]` to keep a visitor with one instance."),
  "password-missing": warning("Set the site's password with `cell secret set`."),
  "password-pending": warning("Wait for the roll-out: an undone release takes the password with it."),
  "port-warning": warning("Check `[cell.ports]` against the ports that the program opens."),
  "runs-forced": warning("Check with `cell runs` that the runs end well without those steps."),
  "runs-unchecked": warning("See `cell runs SERVICE --state failed` once the release runs."),
  "secrets-deleted": warning("Leave out `--prune` if you still need the secrets."),
  "type-problems-forced": warning("Repair the errors that `cell check` lists."),
  "used-service-unfit": warning("Correct `[cell] uses`, or deploy the service that it names."),

  // A change's effects on the service
  "advice-unavailable": warning("A check was skipped. Repeat it with `--dry-run` when the node answers."),
  "also-deployed-elsewhere": warning("Add `--on NODE` to change the service there."),
  "author-unrecorded": warning("Read `cell logs nucleus`. Only the history is affected."),
  "count-follows-load": note("Fix the number of instances with `cell scale`."),
  "database-kept": warning("Rename the packed database to use it instead of the node's."),
  "files-discarded": question("Save the files with `cell exec`, and add their folder to `volumes`."),
  "files-found": warning("Move the earlier service's folder away to start empty."),
  "no-backup": note("Start the cluster's backup with `cell backup --to`."),
  "files-left-behind": warning("Copy what you need from the folder that stays behind."),
  "files-of-other-app": warning("Move the folder away, or give the service another name."),
  "files-separate": warning("Go back to one node with `cell scale SERVICE 1`."),
  "files-unmigrated": warning("Migrate the other nodes' files with `cell exec --on NODE`."),
  "guards-unknown": warning("Deploy when all nodes answer, or state the guards in `cell.toml`."),
  "image-may-convert": question("Name the version that wrote the data in the image's tag."),
  "load-rule-dropped": note("Put the target back into `cell.toml` to scale by load."),
  "near-rule-dropped": note("Put `near` back into `cell.toml` to follow the callers."),
  "no-preview": note("Upgrade the node to see what a deploy changes."),
  "no-room-near-callers": warning("Raise `max_replicas` above `keep`."),
  "node-warning": warning("Repair the cause on the named nodes."),
  "not-offered": warning("Remove the cause that keeps the service from other clusters."),
  "preview-warning": warning("Check that you want the change, before you deploy it."),
  "protection-lost": question("Put the protection back into `cell.toml`, or agree to lose it."),
  "sandbox-weak": warning("`cell doctor` on the node says what strengthens its sandbox."),
  "scaling-rule-idle": warning("Change the limits or the rule, so that the rule can act."),
  "settings-lost": warning("Put the settings that you still need into `cell.toml`."),
  "starts-empty": note("Bring data in with `cell data push` if the service needs some."),
  "starts-filled": note("Bring newer data in with `cell data push`."),
  "starts-stopped": warning("Run `cell stop` afterwards if the service should stay stopped."),
  "trial-unvisited": note("Make the trial longer with `--observe`."),
  "volume-dropped": question("Put the folder back into `volumes` to go on using its files."),
  "variables-unreadable": question("Deploy from a node that runs the service, to keep its variables."),

  // The target
  "backup-key-missing": warning("Deploy without `--detach`, which makes the key."),
  "cluster-table-unused": warning("Leave out `--on`, so that the cluster places the service."),
  "copies-dropped": warning("Deploy with `[cell.data]` to have copies again."),
  "instances-share-node": warning("Add nodes, so that each instance has its own."),
  "keep-changed": note("Change `keep` in `cell.toml` if the former number was right."),
  "node-unfit": note("Give the node what it lacks if it should run the service."),
  "owner-not-public": warning("Bring the service to a public node with `cell move`."),
  "role-warning": warning("Check the role's instances with `cell ps`."),
  "sending": detail("Wait for the image to arrive."),
  "stay-up-overridden": note("Remove the key that wins over `stay_up`."),
  "store-founded": note("`cell consensus status` shows the store's members."),
  "store-founding": note("Wait for the store, which decides who owns the data."),
  "store-fragile": warning("Give the store three members on three nodes."),
  "store-unavailable": warning("Repair the store: `cell consensus status` says how."),

  // Stages
  "stage-finds-files": warning("Remove the stage with `--delete-data` first to start it empty."),
  "stage-writes-outside": warning("Give the stage other paths to write than production has."),

  // The roll-out
  "data-not-rewound": note("Restore the data from its backup if the older code cannot read it."),
  "awaits-bundle": note("Carry the change to the node with `cell bundle export`."),
  "detached": note("Follow the roll-out with `cell status --all`."),
  "node-absent": note("Bring the node back, which then follows by itself."),
  "release-warning": warning("Check that the release does what you want."),
  "species-still-called": warning("Run `cell rollback SERVICE` if the callers still need it."),
  "crashed": warning("Repair the error in `cell logs SERVICE`."),

  // Applications
  "app-unnamed": warning("Write `[app] name`, so that the folder's name does not matter."),
  "generated-secret": note("Set the secret before the deploy to choose its value."),
  "generated-secret-unfit": warning("Set a fitting value with `cell secret set`."),
  "stage-removal-incomplete": warning("Repeat the command when all nodes are back."),
  "stays-removed": warning("Deploy the service's source to bring it back."),
} satisfies Rules;
