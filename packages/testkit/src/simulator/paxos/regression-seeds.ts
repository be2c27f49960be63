// The seeds that `test:slow` runs: seeds that found a bug, with its description, and one of each profile. A
// seed repeats the same run only as long as the code that draws plans does not change. Each seed still covers
// a case that once mattered, or one that is hard to reach.

export interface RegressionSeed {
  readonly seed: string;
  readonly found: string;
}

const STORM =
  "the leader queued every repetition of a forwarded proposal, and the storm starved other commands";

export const REGRESSION_SEEDS: readonly RegressionSeed[] = [
  { seed: "r-323", found: STORM },
  { seed: "lost-writes:r-13", found: STORM },
  { seed: "client-retries:r-28", found: STORM },
  {
    seed: "d29550605ef7-1183",
    found: "a write in progress during healing fenced a node, which was never restarted",
  },
  {
    seed: "6e19230c493c-410",
    found:
      "a read misdirected to a torn record was mistaken for the end of the log, and cut off a durable promise",
  },
  {
    seed: "n1-3235",
    found:
      "a replica offered a checkpoint that its stalled disk did not hold yet, and was asked for it forever",
  },
  {
    seed: "returning-leader:t1-186",
    found: "a repetition older than its client's window was acknowledged as if it had been applied",
  },
  {
    seed: "170919fa0b48-122",
    found:
      "a paused leader and its successor shared a round, and the harness mistook the paused one for the leader",
  },
  {
    seed: "223b9db6ccbf-342",
    found:
      "a replica stopped reporting a slot as decided after accepting its entry again, so another replica's doubt could never be resolved",
  },
];
