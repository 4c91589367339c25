/** Helpers for the tests of storages outside this folder. */
export { putObject } from "../s3_request.ts";
export { S3Storage } from "../s3_storage.ts";
export { expectStorageContract } from "./storage_contract.ts";
