import type { ReleaseCode, StateStore, StoredSettings } from "../mod.ts";

/** The settings of an ordinary service. */
export const SETTINGS: StoredSettings = {
  replicas: 1,
  minReplicas: 0,
  idleMs: 60_000,
  rules: {},
  swap: "auto",
  stopped: false,
};

/** A release without variables and marks. */
export const RELEASE: ReleaseCode = { package: "a".repeat(64), species: "1".repeat(16), env: {}, marks: {} };

/** Deploys `count` services with values of all kinds and lengths; those that are there get another release. */
export function fill(store: StateStore, count: number): void {
  for (let index = 0; index < count; index++) {
    const name = `service-${index}`;
    const species = String(index).padStart(16, "0");
    const release = { ...RELEASE, species, env: { TEXT: "x\n".repeat(index * 40) } };
    if (store.service(name) !== undefined) {
      store.promote(
        name,
        store.addCandidate(name, { ...release, package: "c".repeat(64), parallel: true, observeMs: 2 }),
      );
      continue;
    }
    store.create(name, {
      ...SETTINGS,
      replicas: index,
      maxReplicas: index % 2 === 0 ? undefined : index,
      idleMs: index * 1000 + 0.5,
      rules: index % 3 === 0 ? {} : { cpuTarget: 0.6 },
    }, release);
    store.setRestarts(name, 1, index + 1);
  }
}

/** Everything that a store says. */
export function snapshotOf(store: StateStore): unknown {
  return store.services().map((service) => ({ ...service, restarts: [...store.restarts(service.name)] }));
}
