/** What the tests of storages outside of this folder need. */
export { S3Storage } from "../s3_storage.ts";
export { expectStorageContract } from "./storage_contract.ts";
