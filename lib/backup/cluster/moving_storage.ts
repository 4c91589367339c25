import type { Storage } from "../../data/backup/mod.ts";

/** A storage that passes each request to the one that `current` returns at that time. */
export function movingStorage(current: () => Storage): Storage {
  return {
    put: async (name, bytes) => await current().put(name, bytes),
    get: async (name) => await current().get(name),
    has: async (name) => await current().has(name),
    list: (folder) => current().list(folder),
    remove: async (name) => await current().remove(name),
  };
}
