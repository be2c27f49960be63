// Seeds of the cluster simulation that found a fault, each with the fault. A seed repeats the same run only
// as long as the code that draws plans does not change. Each seed still covers a case that once mattered.

export const REGRESSION_SEEDS: readonly { readonly seed: string; readonly found: string }[] = [
  { seed: "bank:a-1", found: "a founder that was not given the founding joined, and never voted" },
  {
    seed: "rq3-6",
    found:
      "a reader of one shard waited for a decision, and read below it though it was there when the reader began",
  },
  {
    seed: "contended:mutant-40",
    found: "of three nodes one was left down while another had damaged records",
  },
  {
    seed: "ci-30",
    found:
      "a node waited for a deadline by timers too short for its clock to show, and no time went by any more",
  },
  {
    seed: "forgetful:mutant-19",
    found:
      "a validation met something prepared that its home had forgotten, and asked again without end and without a pause",
  },
  {
    seed: "amid-shifts:a-425",
    found: "a late copier compared its keys with a target shard that had given them on",
  },
  { seed: "amid-shifts:b-135", found: "the last check looked at a replica that had just begun to join" },
  { seed: "amid-shifts:d-83", found: "the simulated operator left a node down that was fenced in its start" },
];
