/** Where the folders without copies lie below `data/SERVICE`, and who writes them. */
import { type Author, Repository } from "../../../data/backup/mod.ts";
import { PrefixedStorage } from "./prefixed_storage.ts";

/** The writer of a node's folders. Its epoch is below those of `[cell.data]`, whose owner thus takes the backup over. */
export function uncopiedAuthor(node: string): Author {
  return { dataId: `the folder of ${node}`, epoch: 0 };
}

/** The name of a host folder's backup. */
export function hostFolderName(path: string): string {
  return `hosts/${Bun.SHA256.hash(path, "hex").slice(0, 16)}`;
}

/** The backup of a host folder on one node. `service` is the backup of the service's own folder. */
export function hostFolderIn(service: Repository, node: string, path: string): Repository {
  return below(service, `nodes/${node}/${hostFolderName(path)}`);
}

/** The backup that has a service's folder on `node`: `nodes/NODE` if that exists, and otherwise the service's own. */
export async function storedFolderIn(service: Repository, node: string): Promise<Repository> {
  const own = below(service, `nodes/${node}`);
  return (await own.generationsOfAnyKey()).length > 0 ? own : service;
}

/** Like `storedFolderIn`, for a node that shares a service with others. Only one of them can use the service's own. */
export async function sharedFolderIn(service: Repository, node: string): Promise<Repository> {
  const newest = (await service.generations()).at(-1);
  const isFirst = newest !== undefined && service.continues(newest, uncopiedAuthor(node));
  return isFirst ? await storedFolderIn(service, node) : below(service, `nodes/${node}`);
}

function below({ place, storage, key }: Repository, folder: string): Repository {
  return new Repository(`${place}/${folder}`, new PrefixedStorage(storage, folder, async () => {}), key, "place");
}
