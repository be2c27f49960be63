// Bugs in the execution of functions (docs/internals/spec/functions.md). The simulator must notice them.

import type { Mutant, MutantSuite } from "../src/mutants/mutant.ts";

const app = (file: string) => `packages/app/src/${file}`;
const packages = ["app", "cluster", "2pc", "core", "testkit", "paxos", "hash-ring"];

const underFaults: readonly Mutant[] = [
  {
    name: "ap-2-error-not-rolled-back",
    description: "The writes of a call that throws stay in its batch.",
    file: app("execution/batch.ts"),
    search: 'if (end.kind !== "returned") tx.rollbackTo(SAVEPOINT);',
    replace: 'if (end.kind === "evicted") tx.rollbackTo(SAVEPOINT);',
  },
  {
    name: "ap-2-reply-of-failed-batch",
    description: "The replies of a batch are sent although its commit has failed.",
    file: app("execution/mutation-queue.ts"),
    search: "else if (reply && failure === undefined)",
    replace: "else if (reply)",
  },
  {
    name: "ap-7-chunks-of-others-unread",
    description: "A batch does not search the chunks that another node has added.",
    file: app("execution/outcome-log.ts"),
    search: "chunks.push(this.#hashesIn(value));",
    replace: "chunks.push(this.#hashesIn(value).slice(0, 0));",
  },
  {
    name: "ap-7-uncommitted-chunk-known",
    description: "A queue remembers the chunk of an attempt that has not committed.",
    file: app("execution/outcome-log.ts"),
    search: "const chunks = [...(this.#earlierWindows?.get(name)?.chunks ?? known.get(name) ?? [])];",
    replace: "const chunks = known.get(name) ?? [];\n    known.set(name, chunks);",
  },
  {
    name: "ap-7-alone-without-entry",
    description: "A call runs alone without an entry that leads other attempts to its row.",
    file: app("execution/batch.ts"),
    search: "if (reply === undefined && key !== undefined) outcomes.reserve(key);",
    replace: "",
  },
  {
    name: "ap-7-alone-ignores-outcome",
    description: "A call that runs alone does not look for its outcome.",
    file: app("execution/alone.ts"),
    search: "if (stored !== undefined) return stored;",
    replace: "",
  },
  {
    name: "ap-10-new-id-in-doubt",
    description: "A client takes a new id although an attempt may have been applied.",
    file: app("connection/resend.ts"),
    search: "if (call.mayBeApplied) return false;",
    replace: "call.doubt = undefined;",
  },
  {
    name: "ap-23-batch-ignores-order",
    description: "A call joins a batch although its predecessor has been evicted.",
    file: app("order/position.ts"),
    search: "(previous.isHeld && batches.includes(previous.includedIn!))",
    replace: "previous.isHeld",
  },
  {
    name: "ap-23-forwarded-without-predecessor",
    description: "A node does not tell the leader which call a forwarded one follows.",
    file: app("forwarding.ts"),
    search: "[position?.id, position?.previous?.id]",
    replace: "[position?.id, undefined]",
  },
  {
    name: "ap-24-successor-overtakes",
    description: "A call runs although the client will send its predecessor again.",
    file: app("order/position.ts"),
    search: "if (isResent && mayBeResent(code))",
    replace: "if (isResent && mayBeResent(undefined))",
  },
  {
    name: "ap-13-refused-after-forwarding",
    description: "A node refuses a call that the leader may have applied.",
    file: app("forwarding.ts"),
    search: "return mayBeApplied && isRefusal(errorCodeOf(reply)) ? IN_DOUBT : reply;",
    replace: "return reply;",
  },
  {
    name: "ap-15-own-route",
    description: "Each version stores outcomes by the route that it names.",
    file: app("execution/outcome-routes.ts"),
    search: "periods.findLast(([fromMs]) => fromMs <= idMs)![1]",
    replace: "this.#named.find(([each]) => each === name)![1]",
  },
  {
    name: "ap-16-confirmation-drops-id",
    description: "A confirmation deletes the row of the call.",
    file: app("execution/outcomes.ts"),
    search: 'writeOwnRow(tx, outcome, "");',
    replace: "void outcomeTable(tx, outcome.route).delete(outcome.key);",
  },
];

export const callsMutants: MutantSuite = {
  packages,
  trial: { kind: "simulator", target: "cluster", profile: "calls", seedsMax: 200, minutesMax: 5 },
  mutants: underFaults,
};

const ofJobs: readonly Mutant[] = [
  {
    name: "ap-38-step-unchecked",
    description: "A step of a job runs although another runner has taken one since.",
    file: app("jobs/job-table.ts"),
    search: "row?.id === id && row.state === state && row.attempt === attempt && +row.dueAt === +dueAt",
    replace: "row?.id === id",
  },
  {
    name: "ap-41-begun-action-cancelled",
    description: "An action can be cancelled after an attempt has begun.",
    file: app("jobs/job-writer.ts"),
    search: "found.filter(({ job }) => job.state === STATE.pending)",
    replace: "found",
  },
  {
    name: "ap-44-new-leader-does-not-search",
    description: "A node learns only of the job tables that change while it leads.",
    file: "packages/cluster/src/node/led-keys.ts",
    search: "void inSlices(this.#runtime, this.#search(replica, followed));",
    replace: "",
  },
];

export const jobsMutants: MutantSuite = {
  packages,
  trial: { kind: "simulator", target: "cluster", profile: "jobs", seedsMax: 60, minutesMax: 5 },
  mutants: ofJobs,
};
