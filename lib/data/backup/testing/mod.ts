/** Helpers for the tests of storages outside this folder. */
export { S3Storage } from "../s3_storage.ts";
export { expectStorageContract } from "./storage_contract.ts";
