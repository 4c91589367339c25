/**
 * The files of the keys, in the folder `KEYS_FOLDER` of a service's data. A key's database has a name from which the key
 * can be read, so there is no index that a crash or a restore could leave behind. A key that is too long for a name has
 * a hash in it, and a *label* beside it.
 */
export { assertStored, type KeyAction, keyPath, replaceKeyFile } from "./replace_key.ts";
export {
  fileNameOf,
  isHashed,
  keyOfFileName,
  LABEL_SUFFIX,
  pulledNameOf,
  RESTORE_FOLDER,
  RESTORED_FILE,
} from "./key_names.ts";
