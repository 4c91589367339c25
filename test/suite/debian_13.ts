/** The stories and folders that also run with the programs of Debian 13, because Cell starts such programs in them. */
export const ON_DEBIAN_13: readonly string[] = [
  "test/agent/sandbox",
  "test/exec",
  "test/images",
  "test/open/lent_sandbox",
  "test/registry/publish_and_install",
  "test/remote",
  "test/setup/behind_a_proxy",
  "test/setup/new_machine",
];
