/** The stories and folders that every CI run has, whatever changed. */
export const CORE: readonly string[] = [
  // Data under faults
  "test/agent/power_loss",
  "test/data/faults/machines",
  "test/events/crashes",
  "test/store/member_crashes",
  // Upgrades, and the newest release
  "test/release/backups",
  "test/release/newest/full_home",
  "test/release/newest/mixed_cluster",
  "test/release/newest/mixed_data",
  "test/upgrade/under_load",
  // Access
  "cmd/cli/output_escaping",
  "test/agent/sandbox/escape_attempts",
  "test/cluster/member_rights",
  "test/cluster/unauthenticated_peers",
  "test/gateway/access",
  "test/gateway/public/published_hosts",
  // Reboots, HTTPS and the tutorials
  "test/home_stage/finding_each_other",
  "test/setup/new_machine",
  "test/tutorials/domain_and_cluster",
  "test/tutorials/first_service",
  // Generated files, declarations, the pure cores and the README
  "lib/service/agent_api/agent_schema",
  "sdk",
  "test/agent/roles/role_schemas",
  "test/architecture/cores",
  "test/docs/readme",
  "test/docs/reference",
  // The client for Node, which bundles code of many folders
  "test/project/nodejs_client",
];
