/** The rights for each of the agent's methods. When in doubt, a method is an admin's. */
import { ALL_SERVICES, serviceOfLog } from "../../host/logs/mod.ts";
import type {
  DeployRequest,
  ExecRequest,
  KeepRequest,
  LogQuery,
  RequestLogLine,
  SecretHolder,
} from "../../service/agent_api/mod.ts";
import { coversStage } from "../../service/people/mod.ts";
import { identityOfRelease, type Rights } from "./rights.ts";
import type { Row, Table } from "./row.ts";

/** A row of any method. */
export type AnyRow = Row<unknown[], unknown>;

const first = (service: string, ..._: unknown[]): string => service;
const named = ({ service }: { service: string }, ..._: unknown[]): string => service;
const owned = <Item extends { service: string }>(items: Item[], rights: Rights): Item[] =>
  items.filter(({ service }) => rights.owns(service));
const ownedNames = (services: string[], rights: Rights): string[] => services.filter((one) => rights.owns(one));
const ownedByName = <Item extends { name: string }>(items: Item[], rights: Rights): Item[] =>
  items.filter(({ name }) => rights.owns(name));
const serviceOfHandler = (handler: string): string => handler.split(".")[0]!;
const ownedHandlers = <Item extends { handler: string }>(items: Item[], rights: Rights): Item[] =>
  items.filter(({ handler }) => rights.owns(serviceOfHandler(handler)));
const hasPackage = (rights: Rights, sha256: string): boolean => rights.hasPackage(sha256);
/** A folder as a backup's place could be that of another application. */
const readsNoFolder = (holders: SecretHolder[]): boolean =>
  holders.every(({ backup }) => backup === null || backup.startsWith("s3://"));

const ADMIN = { level: "admin" } as const;
const ADMIN_CHANGE = { level: "admin", notes: true } as const;
const ADMIN_OPTIONAL = { level: "admin", isOptional: true } as const;
/** Facts about nodes, which name no service. */
const VIEW = { level: "view" } as const;
const VIEW_ONE = { level: "view", on: first } as const;
const DEPLOY = { level: "deploy" } as const;
const DEPLOY_ONE = { level: "deploy", on: first } as const;
const CLAIM_ONE = {
  ...DEPLOY_ONE,
  claims: (rights: Rights, service: string, ..._: unknown[]) => rights.identityOf(service),
};
const ANY = { deployOnly: "any" } as const;
const NO_ROLE = { deployOnly: "no role" } as const;
const RELEASE = {
  ...DEPLOY,
  ...NO_ROLE,
  on: named,
  when: (rights: Rights, request: KeepRequest, ..._: unknown[]) =>
    rights.mayRelease(request) && (request.takesHostsFrom ?? []).every((other) => rights.owns(other)),
};
/** A node's own service is outside of the cluster's records, which say whose a service is. */
const OWN_RELEASE = { ...ADMIN, ...NO_ROLE, on: named };
const APP_STEP = {
  ...DEPLOY,
  ...NO_ROLE,
  on: (_app: string, services: string[]) => services,
};
const PRODUCTION_DATA = {
  ...DEPLOY,
  on: (_app: string, services: string[], ..._: unknown[]) => services,
  when: (rights: Rights, app: string, services: string[], ..._: unknown[]) => rights.mayCopyProduction(app, services),
};
const IMAGE = { ...DEPLOY, ...ANY, on: named };
const LOG_LINES = {
  ...VIEW,
  ...ANY,
  shows: (line: RequestLogLine, rights: Rights) => rights.owns(serviceOfLog(line.instance)) ? line : undefined,
};
const logged = (name: string, ..._: unknown[]): string[] => name === ALL_SERVICES ? [] : [serviceOfLog(name)];
const LOGS = { ...LOG_LINES, on: ({ service }: LogQuery) => logged(service) };
// The arguments may hold secrets, and everybody who views the service reads the history.
const EXEC = { ...DEPLOY, on: named, notes: ({ command }: ExecRequest, ..._: unknown[]) => `exec of ${command[0]}` };

// deno-fmt-ignore
const TABLE: Table = {
  // Nodes.
  cluster: { ...VIEW, ...ANY }, members: { ...VIEW, ...ANY }, capacity: { ...VIEW, ...ANY },
  nodeExposures: { ...VIEW, ...ANY }, intermittentNodes: VIEW, usage: VIEW, delegation: { ...VIEW, ...ANY },
  machine: { ...DEPLOY, ...ANY }, builder: { ...DEPLOY, ...ANY },
  unfitFor: { ...DEPLOY, ...ANY, on: (_, service) => service ?? [] },
  // The other node decides each call that goes through it.
  tunnel: { ...VIEW, ...ANY },

  // Lists.
  status: { ...VIEW, ...ANY, shows: (node, rights) => ({ ...node, services: ownedByName(node.services, rights) }) },
  fleet: { ...VIEW, ...ANY, shows: (all, rights) => ({ ...all, services: ownedByName(all.services, rights) }) },
  instances: { ...VIEW, ...ANY, shows: owned }, readings: { ...VIEW, ...ANY, shows: owned },
  discover: { ...VIEW, ...ANY, shows: owned }, watch: { ...VIEW, shows: owned },
  services: { ...VIEW, ...ANY, shows: ownedNames },
  sites: { ...VIEW, ...ANY, shows: owned }, publicPorts: { ...VIEW, ...ANY, shows: owned },
  appMembers: { ...VIEW, ...ANY, shows: owned }, packagedApps: { ...VIEW, ...ANY, shows: owned },
  serviceImports: { ...VIEW, ...ANY, shows: owned }, ownedData: { ...VIEW, shows: owned },
  origins: { ...VIEW, ...ANY, shows: ownedByName },
  sandboxes: { ...VIEW, shows: (all, rights) => all.filter(({ instance }) => rights.owns(serviceOfLog(instance))) },
  // A finding about a node may name any service.
  findings: { ...VIEW, ...ANY, shows: (all, rights) => all.filter(({ service }) => service && rights.owns(service)) },
  history: {
    ...VIEW,
    shows: (entries, rights) => entries.filter(({ service, kind }) =>
      service === undefined ? kind.startsWith("node-") : rights.owns(service)
    ),
  },
  publicNode: {
    ...VIEW, ...ANY,
    shows(node, rights) {
      if (node === null) return null;
      const domains = node.domains.map((one) => ({ ...one, services: ownedNames(one.services, rights) }))
        .filter(({ services }) => services.length > 0);
      const ordering = node.ordering.filter((host) => domains.some((one) => one.host === host));
      const gateway = { ...node.gateway, acmeEmail: null, tcpPorts: owned(node.gateway.tcpPorts ?? [], rights) };
      return { ...node, domains, ordering, gateway, warnings: [] };
    },
  },
  logs: LOGS, logsWithRequests: LOGS, requestLines: { ...LOG_LINES, on: logged },
  logNames: { ...VIEW, ...ANY, shows: (names, rights) => names.filter((name) => rights.owns(serviceOfLog(name))) },
  // Filtering the answer would not do: its limit and its duration tell whether another's log has a text.
  searchLogs: {
    ...VIEW, ...ANY,
    on: ({ logs }) => logs.map(serviceOfLog),
    when: (rights, { logs }) => logs.every((name) => rights.owns(serviceOfLog(name))),
  },

  // One service.
  kept: { ...VIEW_ONE, ...ANY }, whereabouts: { ...VIEW_ONE, ...ANY }, keptFailure: { ...VIEW_ONE, ...ANY },
  releases: { ...VIEW_ONE, ...ANY }, releaseCommit: { ...VIEW_ONE, ...ANY }, guards: { ...VIEW_ONE, ...ANY },
  scaling: { ...VIEW_ONE, ...ANY }, sandboxWarnings: { ...VIEW_ONE, ...ANY }, follow: { ...VIEW_ONE, ...ANY },
  followKept: { ...VIEW_ONE, ...ANY }, gap: { ...VIEW_ONE, ...ANY }, endsForPort: { ...VIEW_ONE, ...ANY },
  portNews: { ...VIEW_ONE, ...ANY }, offerNews: { ...VIEW_ONE, ...ANY }, dataStatus: { ...VIEW_ONE, ...ANY },
  waitingApp: { ...VIEW_ONE, ...ANY }, speciesUse: VIEW_ONE, copyReceivedAt: VIEW_ONE, listRuns: VIEW_ONE,
  look: { ...VIEW, ...ANY, on: (services) => services },
  // A species is the hash of the types, which only those know who see the service.
  speciesSchema: { ...VIEW, ...ANY },

  // Packages and images.
  storePackage: { ...DEPLOY, ...ANY },
  storePackageChanges: { ...DEPLOY, ...ANY, isOptional: true, when: (rights, _, base) => rights.hasPackage(base) },
  packageFiles: { ...DEPLOY, ...ANY, isOptional: true, when: hasPackage },
  packageFilePages: { ...DEPLOY, ...ANY, isOptional: true, when: hasPackage },
  packageImports: { ...DEPLOY, ...ANY, when: hasPackage },
  latestPackage: { ...DEPLOY_ONE, ...ANY, shows: (sha256, rights) => sha256 && rights.hasPackage(sha256) ? sha256 : null },
  packageImages: { ...DEPLOY_ONE, ...ANY }, imageNodes: { ...DEPLOY_ONE, ...ANY },
  resolveImage: IMAGE, downloadImage: IMAGE, pullImage: IMAGE,
  blobOffset: { ...DEPLOY, ...ANY }, storeBlob: { ...DEPLOY, ...ANY },
  // A build can read the secrets of its service.
  buildImage: { ...IMAGE, ...NO_ROLE, notes: () => "an image was built" },

  // Releases.
  previewKeep: RELEASE,
  keep: { ...RELEASE, claims: (_, request: DeployRequest) => identityOfRelease(request) },
  previewDeploy: OWN_RELEASE, deploy: OWN_RELEASE, deployCanary: OWN_RELEASE, deployScaled: OWN_RELEASE,
  previewRollback: { ...DEPLOY_ONE, ...NO_ROLE }, rollback: { ...CLAIM_ONE, ...NO_ROLE },
  undoRelease: { ...CLAIM_ONE, ...NO_ROLE }, remove: { ...CLAIM_ONE, ...NO_ROLE },
  attributeRelease: { ...DEPLOY_ONE, ...NO_ROLE },
  scale: DEPLOY_ONE, stop: DEPLOY_ONE, restart: DEPLOY_ONE, changeOn: DEPLOY_ONE,
  scaleByLoad: { ...DEPLOY_ONE, notes: () => "scaled by load" },
  schemaChanges: { ...DEPLOY_ONE, ...ANY }, tryBackup: { ...DEPLOY_ONE, ...ANY },
  visitSite: { ...DEPLOY, ...ANY, on: named, when: (rights, { service }) => rights.owns(service) },
  renewCertificate: { ...ADMIN_OPTIONAL, ...ANY }, retryPort: { ...ADMIN_OPTIONAL, ...ANY },

  // Applications and stages.
  lockApp: { ...DEPLOY, ...ANY, when: (rights, app) => rights.hasApp(app) },
  beginAppStep: {
    ...DEPLOY, ...NO_ROLE,
    on: (_app, _step, services) => services,
    when: (rights, app, _step, services) => rights.hasApp(app, services) && rights.mayRecord(app, []),
  },
  finishAppDeploy: { ...APP_STEP, when: (rights, app, services) => rights.mayRecord(app, services) },
  cancelAppDeploy: { ...APP_STEP, when: (rights, app, services) => rights.hasApp(app, services) },
  restoreAppMember: {
    ...DEPLOY, ...NO_ROLE,
    on: (_, service) => service,
    when: (rights, app, service) => rights.hasApp(app, [service]),
    claims: (rights, _, service) => rights.identityOf(service),
  },
  setWaitingApp: { ...DEPLOY_ONE, ...NO_ROLE, when: (rights, service, app) => rights.mayJoin(service, app) },
  stageData: { ...DEPLOY, shows: ownedNames },
  deleteStageData: { ...DEPLOY_ONE, notes: () => "its data was deleted" },
  // All applications share a stage's name.
  dropStageSecrets: ADMIN_CHANGE,
  // A deploy into a stage has to know whether the stage is private.
  stageTerms: { ...DEPLOY, ...ANY, shows: (all, { grant }) => all.filter(({ app }) => coversStage(grant, app.split("/")[1])) },
  setStageTerms: {
    ...DEPLOY,
    when: (rights, { app }) => rights.hasApp(app),
    notes: ({ app, data, expiresAt }) => `the stage ${app} has ${data} data, and ends ${expiresAt?.toJSON() ?? "never"}`,
  },
  productionData: PRODUCTION_DATA, dataLogin: DEPLOY_ONE,
  copyProductionData: {
    ...PRODUCTION_DATA,
    when: (rights, app, services) => rights.mayCopyProduction(app, services) && services.every((one) => rights.owns(one)),
    notes: () => "a copy of production's data was requested",
  },
  patternSecrets: { ...DEPLOY, ...ANY, shows: (all, { grant }) => all.filter(({ app }) => grant.apps.includes(app)) },
  // A key for stages owns no service of production, so it cannot choose the secrets of other people's stages.
  setPatternSecrets: {
    ...DEPLOY_ONE,
    when: (rights, service, app) => rights.grant.stages.length === 0 && rights.owns(service) && rights.mayJoin(service, app),
    notes: (_service, _app, pattern) => `its secrets for the stages ${pattern} were changed`,
  },
  providePatternSecrets: { ...CLAIM_ONE, ...NO_ROLE, when: (rights, service, app) => rights.hasApp(app, [service]) },

  // Secrets. No method returns a value.
  secrets: { ...DEPLOY_ONE, ...ANY }, setSecrets: { ...CLAIM_ONE, ...NO_ROLE },
  secretsLostWith: { ...DEPLOY_ONE, ...ANY }, retainSecrets: { ...DEPLOY_ONE, ...NO_ROLE },
  retainedSecrets: { ...DEPLOY, ...ANY, when: (rights, app) => rights.hasApp(app) },
  dropRetainedSecrets: { ...DEPLOY, when: (rights, stage, app) => app !== null && rights.hasApp(`${app}/${stage}`) },
  findSecrets: {
    ...DEPLOY, ...NO_ROLE,
    on: (holders) => holders.map(named),
    when: (_, holders) => readsNoFolder(holders),
  },
  provideSecrets: {
    ...DEPLOY, ...NO_ROLE,
    on: (_app, _made, receivers) => receivers.map(named),
    when: (rights, app, _made, receivers) => rights.hasApp(app, receivers.map(named)) && readsNoFolder(receivers),
  },
  database: DEPLOY_ONE,
  databaseUsers: {
    ...DEPLOY_ONE,
    shows: ({ holders, callers, strays }, rights) => ({
      holders: ownedNames(holders, rights),
      callers: ownedNames(callers, rights),
      strays: [...holders, ...callers].every((one) => rights.owns(one)) ? strays : ["a service of another application"],
    }),
  },

  // Commands and data. The id of a command is random, and only its caller learns it.
  exec: EXEC, execInside: EXEC, controlExec: DEPLOY,
  changeFormat: DEPLOY, pushData: DEPLOY_ONE, restoreData: DEPLOY_ONE, backupState: DEPLOY_ONE,
  pullDataAs: { ...DEPLOY_ONE, notes: () => "its data was downloaded" },
  pullDataInSteps: ADMIN, refillStageData: ADMIN, holdData: DEPLOY_ONE, listKeys: DEPLOY_ONE, restoreKey: DEPLOY_ONE, deleteKey: DEPLOY_ONE,
  pullKey: { ...DEPLOY_ONE, notes: () => "the data of one of its keys was downloaded" },
  // Another application may have taken the name since the removal, and left its own files.
  removedData: { ...ADMIN, on: first }, deleteRemovedData: { ...ADMIN, on: first },
  acceptUnrestored: { ...DEPLOY_ONE, notes: () => "it goes on without its restored data" },

  // Workflows and events. The names of events belong to no application.
  // The node that owns the runs records the change, and may not know the person.
  retryRuns: { ...DEPLOY_ONE, notes: () => "a retry of runs was requested" },
  cancelRuns: { ...DEPLOY_ONE, notes: () => "a cancellation of runs was requested" },
  runMisfits: { ...DEPLOY_ONE, ...NO_ROLE },
  acceptRunMisfits: { ...DEPLOY_ONE, ...NO_ROLE, notes: () => "runs that do not fit a release were accepted" },
  eventParties: { ...VIEW, ...ANY, shows: owned }, schedules: { ...VIEW, ...ANY, shows: ownedHandlers },
  eventsStatus: { ...VIEW, ...ANY, shows: (all, rights) => ({ ...all, handlers: ownedHandlers(all.handlers, rights) }) },
  delayedStatus: { ...VIEW, ...ANY, shows: () => [] },
  deadLetters: { ...DEPLOY, shows: ownedHandlers },
  allDeadLetters: { ...DEPLOY, shows: (page, rights) => ({ ...page, letters: ownedHandlers(page.letters, rights) }) },
  runSchedule: { ...DEPLOY, on: serviceOfHandler, notes: (handler) => `the schedule ${handler} was run` },
  purgeEvents: {
    ...DEPLOY,
    on: (services) => services,
    when: (_rights, _services, delayed) => delayed.length === 0,
    notes: () => "its stored events were deleted",
  },
  publishEvents: ADMIN_CHANGE, delayEvents: ADMIN_CHANGE, retryEvent: ADMIN_CHANGE, dropEvent: ADMIN_CHANGE,
  retryDeadLetters: ADMIN_CHANGE, handOverEvents: ADMIN_CHANGE, handOverAfterDrain: ADMIN_CHANGE,
  delayedEvents: ADMIN, eventTotals: ADMIN,

  // The cluster.
  grants: ADMIN, addGrant: ADMIN, removeGrant: ADMIN, admitKey: ADMIN, actAs: ADMIN_CHANGE, assertAllowed: ADMIN,
  holders: ADMIN, promote: ADMIN_CHANGE, demote: ADMIN_CHANGE, addRecoveryKey: ADMIN_CHANGE,
  removeWithKey: ADMIN_CHANGE, removeMember: ADMIN_CHANGE, join: ADMIN_CHANGE, leave: ADMIN_CHANGE, dialMember: ADMIN,
  tokens: ADMIN, createToken: ADMIN_CHANGE, revokeToken: ADMIN_CHANGE, coordinates: ADMIN, measureRtt: ADMIN,
  move: ADMIN, drain: ADMIN_CHANGE, undrain: ADMIN_CHANGE, shutdown: ADMIN_CHANGE, makeRoom: ADMIN_OPTIONAL,
  takeOverData: ADMIN, exportBundle: ADMIN_CHANGE, importBundle: ADMIN_CHANGE,
  clusterBackup: ADMIN_OPTIONAL, undecidedFolders: ADMIN_OPTIONAL, bucketWarning: ADMIN_OPTIONAL,
  startClusterBackup: ADMIN_CHANGE, stopClusterBackup: ADMIN_CHANGE, setBackupDeputy: ADMIN_CHANGE,
  chooseForBackup: ADMIN_CHANGE, setCertificate: ADMIN_CHANGE, setDelegation: ADMIN_CHANGE,
  notifyStatus: ADMIN, addNotify: ADMIN_CHANGE, removeNotify: ADMIN_CHANGE, testNotify: ADMIN,
  upgradeStatus: ADMIN, beginUpgrade: ADMIN_CHANGE, renewWorkers: ADMIN,
  install: ADMIN, previewInstall: ADMIN, borrow: ADMIN, resolveOpen: ADMIN, dropHost: ADMIN,
  lend: ADMIN_CHANGE, endLending: ADMIN_CHANGE, lendings: ADMIN, watchedLimits: ADMIN,
  gatewayRequests: ADMIN, compressedReport: ADMIN, spans: ADMIN,

  // The methods of workers and roles.
  activate: ADMIN, activateSpecies: ADMIN, reach: ADMIN, lookup: ADMIN, takeName: ADMIN, register: ADMIN,
  awaitTurn: ADMIN, startLeftMs: ADMIN, heartbeat: ADMIN, offerHeartbeatPage: ADMIN, credentialsWithRoots: ADMIN,
  advertise: ADMIN, syncData: ADMIN, confirmWrites: ADMIN, feedGateway: ADMIN, isUntrusted: ADMIN, reportLoad: ADMIN,
  reportCallers: ADMIN, mayFinish: ADMIN, reportLastRuns: ADMIN, queuedHandlers: ADMIN, droppedEvents: ADMIN,
  waitingEvents: ADMIN, offerEvents: ADMIN,
};

/** The row of a method; undefined if it has none, so that nobody with a grant may call it. */
export function rowOf(method: string): AnyRow | undefined {
  return Object.hasOwn(TABLE, method) ? TABLE[method as keyof Table] as AnyRow : undefined;
}
