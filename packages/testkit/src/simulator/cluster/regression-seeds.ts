// Seeds of the cluster simulation that found a bug, each with a description of it. A seed repeats the same
// run only as long as the code that draws plans does not change. Each seed still covers a case that once
// mattered.

export const REGRESSION_SEEDS: readonly { readonly seed: string; readonly found: string }[] = [
  {
    seed: "bank:a-1",
    found: "a bootstrap node that did not receive the bootstrap state joined, and never voted",
  },
  {
    seed: "rq3-6",
    found:
      "a reader of one shard waited for a decision, and read below it although it existed when the reader began",
  },
  {
    seed: "contended:mutant-40",
    found: "one of three nodes was left down while another had damaged records",
  },
  {
    seed: "ci-30",
    found: "a node waited for a deadline with timers below its clock's resolution, so time stopped advancing",
  },
  {
    seed: "forgetful:mutant-19",
    found:
      "a validation met a prepared transaction that its home had forgotten, and retried forever without a delay",
  },
  {
    seed: "amid-shifts:a-425",
    found: "a late copier compared its keys with a target shard that had already migrated them onward",
  },
  { seed: "amid-shifts:b-135", found: "the final check inspected a replica that had just begun to join" },
  {
    seed: "amid-shifts:d-83",
    found: "the simulated operator left a node down that was fenced during startup",
  },
  {
    seed: "664c18a4-a-1921",
    found:
      "reads of rows went to a new shard without their feature version, and no replica could decode them",
  },
  {
    seed: "partition-updates:a-18",
    found: "under read committed, a conversion hid a change since the read of a row",
  },
  { seed: "130626cc11ba-203", found: "all bootstrap nodes left, and the simulated clients tried no other" },
  {
    seed: "112c32c3edc5-290",
    found: "a migration reported a target that was down as one of an earlier release",
  },
  {
    seed: "test-285713381-11",
    found: "a simulated app lacked the size limit of a node, and created 24 job tables in one large entry",
  },
];
