// Bugs in the execution of functions (docs/internals/spec/functions.md). The simulator must notice those of
// `calls` and of `jobs` that name no trial, and the tests of `@khonsu/app` the others.

import { type Mutant, type MutantSuite, vitestTrial } from "../src/mutants/mutant.ts";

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

const inTests: readonly Mutant[] = [
  {
    name: "ap-2-arguments-shared",
    description: "A body that runs again gets the arguments that it has changed.",
    file: app("running-app.ts"),
    search: "if (isTaken) return validate();",
    replace: "",
  },
  {
    name: "ap-2-error-not-validated",
    description: "A call that runs alone sends its error although its reads cannot be validated.",
    file: app("execution/alone.ts"),
    search: "if (!isAppError(error)) throw error;",
    replace: "if (error !== undefined) throw error;",
  },
  {
    name: "ap-3-failed-write-ignored",
    description: "A call stays in its batch after a write that it did not await has failed.",
    file: app("execution/call-scope.ts"),
    search: "this.#hasFailedWrite ||= isWrite;",
    replace: "",
  },
  {
    name: "ap-4-handle-not-revoked",
    description: "An evicted run can still write into its batch.",
    file: app("execution/call-scope.ts"),
    search: "if (this.#end === undefined && !this.hasReturned) return;",
    replace: 'if ((this.#end === undefined && !this.hasReturned) || this.#end?.kind === "evicted") return;',
  },
  {
    name: "ap-6-doubt-is-refusal",
    description: "The calls of a commit in doubt are reported as not applied.",
    file: app("execution/mutation-queue.ts"),
    search: "this.#reply(call, IN_DOUBT);",
    replace: "this.#reply(call, UNAVAILABLE);",
  },
  {
    name: "ap-6-hook-not-guarded",
    description: "The asynchronous hook of a call that runs alone fails unnoticed.",
    file: app("execution/alone.ts"),
    search: "onCommit(guardedHook(hook, call.name, this.#environment))",
    replace: "onCommit(hook)",
  },
  {
    name: "ap-7-outcome-of-any-caller",
    description: "An id yields the outcome of another user's call.",
    file: app("execution/outcomes.ts"),
    search: "lastOwner = ownerOf(caller);",
    replace: 'lastOwner = "[]";',
  },
  {
    name: "ap-8-threshold-not-raised",
    description: "Outcomes are removed, and their ids are not refused.",
    file: app("execution/outcomes.ts"),
    search: "if (last > threshold) table.upsert({ key: THRESHOLD, value: last });",
    replace: "",
  },
  {
    name: "ap-8-removal-unbounded",
    description: "A removal reads any number of bytes.",
    file: app("execution/outcomes.ts"),
    search: " && bytes < REMOVAL_BYTES",
    replace: "",
  },
  {
    name: "ap-15-period-rewritten",
    description: "A new route also applies to the ids for which the former one was fixed.",
    file: app("execution/outcome-routes.ts"),
    search: "[start, route] as Period",
    replace: "[Math.min(start, from), route] as Period",
  },
];

export const callsMutants: MutantSuite = {
  packages,
  trial: { kind: "simulator", target: "cluster", profile: "calls", seedsMax: 200, minutesMax: 5 },
  mutants: underFaults,
};

export const functionsMutants: MutantSuite = {
  packages,
  trial: vitestTrial(5, { root: "app", args: "batches exactly-once routes differential" }),
  mutants: inTests,
};

const jobTests = (args: string) => vitestTrial(5, { root: "app", args });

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
  {
    name: "ap-37-add-not-awaited",
    description: "A call commits without the job that it has not awaited.",
    file: app("execution/body-run.ts"),
    search: "if (adding !== undefined) await adding;",
    replace: "",
    trial: jobTests("job-faults"),
  },
  {
    name: "ap-40-clock-not-followed",
    description: "A recurring job stays where a wrong clock has put it.",
    file: app("jobs/recurring.ts"),
    search: "!(await isRenamed(tx, each)) : isAhead",
    replace: "!(await isRenamed(tx, each)) : false",
    trial: jobTests("recurring"),
  },
  {
    name: "ap-49-former-locations-unread",
    description: "A key is not looked for in its former locations.",
    file: app("jobs/job-keys.ts"),
    search: "of [...own, ...former]",
    replace: "of own",
    trial: jobTests("job-moves"),
  },
  {
    name: "ap-49-former-version-unbound",
    description: "A version keeps its own route after the jobs have moved.",
    file: app("jobs/job-locations.ts"),
    search: "route === undefined || route === origin.route ? origin",
    replace: 'route !== "" ? origin',
    trial: jobTests("job-moves"),
  },
  {
    name: "ap-49-new-name-unknown",
    description: "The former version does not look under a function's new name.",
    file: app("jobs/job-keys.ts"),
    search: "others.length === 0 ? names",
    replace: "others.length >= 0 ? names",
    trial: jobTests("job-moves"),
  },
  {
    name: "ap-49-running-action-moved",
    description: "An action moves while it runs.",
    file: app("jobs/job-moves.ts"),
    search: "this.#mayBeRunning(job) ? undefined : ",
    replace: "",
    trial: jobTests("job-moves"),
  },
  {
    name: "ap-50-shops-share-keys",
    description: "A key matches the jobs of all shops in its partition.",
    file: app("jobs/job-keys.ts"),
    search: " && location.tenant === destination.tenant",
    replace: "",
    trial: jobTests("job-moves"),
  },
  {
    name: "ap-51-equal-jobs-share-id",
    description: "Equal jobs of one parent are not numbered.",
    file: app("jobs/job-id.ts"),
    search: "this.#counts.set(what, number + 1);",
    replace: "",
    trial: jobTests("job-faults"),
  },
  {
    name: "ap-52-claim-ignored",
    description: "The jobs of a runner that has died run together again.",
    file: app("jobs/job-claims.ts"),
    search: "if (open.length > 0) {",
    replace: "if (open.length < 0) {",
    trial: jobTests("job-faults"),
  },
  {
    name: "ap-52-actions-return-together",
    description: "An action does not mark its row while it runs, so nobody notices its interruption.",
    file: app("jobs/job-run.ts"),
    search: "RUN.singly : RUN.together",
    replace: "RUN.singly : null",
    trial: jobTests("job-faults"),
  },
  {
    name: "ap-52-slow-action-blamed",
    description: "A single run keeps its mark while others run beside it.",
    file: app("jobs/job-runner.ts"),
    search: "overlap: single?.overlap",
    replace: "overlap: undefined",
    trial: jobTests("job-faults"),
  },
  {
    name: "ap-53-queued-jobs-run",
    description: "The queued jobs of a stuck function still run.",
    file: app("jobs/stuck-jobs.ts"),
    search: "this.#counts.get(name) === before",
    replace: "true",
    trial: jobTests("job-faults"),
  },
  {
    name: "ap-54-new-table-unpaused",
    description: "A new job table does not get the settings.",
    file: app("jobs/job-settings.ts"),
    search: "args: textOfSettings(settings)",
    replace: "args: null",
    trial: jobTests("job-faults"),
  },
];

export const jobsMutants: MutantSuite = {
  packages,
  trial: { kind: "simulator", target: "cluster", profile: "jobs", seedsMax: 60, minutesMax: 5 },
  mutants: ofJobs,
};
