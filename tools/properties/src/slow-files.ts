/**
 * Test files that `pnpm test` leaves out to stay quick. CI runs them for every commit, with
 * `KHONSU_ALL_FILES=1`.
 */
export const SLOW_FILES: readonly string[] = [
  "apps/node/test/demo-threads.test.ts",
  "apps/node/test/fuzz/fuzz.test.ts",
  "apps/node/test/node/etcd-quota.test.ts",
  "packages/hash-ring/test/quality.test.ts",
  "packages/storage-level/test/damage.test.ts",
  "packages/testkit/src/simulator/cluster/{churn,growth,migrations,transfers}.test.ts",
  "packages/transport-connect/test/{tabs,transaction-suite}.test.ts",
  "tools/bench/src/suites/*.test.ts",
];
