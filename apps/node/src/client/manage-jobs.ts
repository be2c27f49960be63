/** What `khonsu jobs` and `khonsu restore` do with jobs, and what they say about it. */
import {
  ALL_FUNCTIONS,
  cancelJobs,
  describeRoute,
  findJobs,
  isFunctionName,
  type JobChanges,
  type JobFilter,
  jobSettingsOf,
  type Outages,
  pauseJobs,
  resumeJobs,
  retryJobs,
  routeOfJobTable,
  summarizeJobs,
} from "@khonsu/app/internal";
import { KhonsuError } from "@khonsu/core";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { printable } from "@khonsu/files/printable";
import { batchOfRows, parseSchema } from "@khonsu/files/values";
import { counted } from "../counted.ts";
import { CommandError } from "../failure.ts";
import { shardList } from "./recovery/rescue-text.ts";
import type { StoreClient } from "./store-client.ts";

const JOBS = parseSchema(
  "function: utf8, id: utf8, state: utf8, due_at: utf8, attempts: int64, key: utf8, route: utf8, args: utf8, error: utf8",
);
const REFUSALS_SHOWN = 10;

export async function listJobs(
  store: StoreClient,
  filter: JobFilter,
  limit: number,
): Promise<Outages & { readonly batch: RecordBatch; readonly notes: readonly string[] }> {
  const { jobs, settings, silent } = await findJobs(store, filter, limit + 1);
  const rows = jobs
    .slice(0, limit)
    .map(({ args, attempt, dueAt, error, function: name, id, key, route, scheduledAt, state }) => ({
      function: name,
      id,
      state,
      // The due time of a failed job is that of its removal.
      due_at: (state === "failed" ? scheduledAt : dueAt)?.toISOString() ?? null,
      attempts: attempt,
      key: key === id ? null : (key ?? null),
      route: describeRoute(route),
      args,
      error,
    }));
  const pauses = settings.flatMap(({ paused, stuck }) => [
    ...paused.map((name) => `${subjectOf(name === ALL_FUNCTIONS ? undefined : name)} are paused`),
    ...stuck.map(
      ([name, version]) =>
        `${subjectOf(name)} kept getting stuck, and are paused in version ${version} of the app`,
    ),
  ]);
  const notes = [
    ...(jobs.length > limit ? [`There are more than ${counted(limit, "job")}; --limit lists more`] : []),
    ...new Set(pauses),
  ];
  return { batch: batchOfRows(rows, JOBS), notes: notes.map(printable), silent };
}

/** @throws CommandError `KHONSU_UNAVAILABLE` if a command has left out a shard */
export function requireAllShards({ silent }: Outages, participle: string): void {
  if (silent.length === 0) return;
  const message = `No response from ${shardList(silent)}. The jobs of any other shard are ${participle}. Repeat the command once all shards respond`;
  throw new CommandError(message, { code: "KHONSU_UNAVAILABLE" });
}

export async function retry(store: StoreClient, filter: JobFilter): Promise<void> {
  report(await retryJobs(store, filter, Date.now()), "retry", "retried");
}

export async function cancel(store: StoreClient, filter: JobFilter): Promise<void> {
  report(await cancelJobs(store, filter), "cancel", "cancelled");
}

export async function pause(store: StoreClient, name: string | undefined): Promise<void> {
  if (name !== undefined && !isFunctionName(name))
    throw new KhonsuError("KHONSU_INVALID_OPTION", `${JSON.stringify(name)} is not the name of a function`);
  requireAllShards(await pauseJobs(store, name), "paused");
  say(`${subjectOf(name)} are paused`);
  // The command does not know the app, so it can only hint at a misspelt name.
  if (name !== undefined && (await findJobs(store, { name }, 1)).jobs.length === 0)
    say(`${name} has no jobs at present`);
}

export async function resume(store: StoreClient, name: string | undefined): Promise<void> {
  const resumed = await resumeJobs(store, name);
  if (resumed.staysPaused)
    throw new KhonsuError(
      "KHONSU_INVALID_OPTION",
      `Cannot resume only ${name}: all jobs are paused. Give no function to resume them`,
    );
  requireAllShards(resumed, "resumed");
  say(`${subjectOf(name)} are resumed`);
}

/** What the operator should know after a restore of these keys. Undefined if no job waits or is paused. */
export async function restoredJobsNotice(
  store: StoreClient,
  keys: Iterable<string>,
): Promise<string | undefined> {
  let count = 0;
  for (const route of Array.from(keys).flatMap((key) => routeOfJobTable(key) ?? [])) {
    const summaries = await store.transact((tx) => summarizeJobs(tx, route, 0), {
      isolation: "repeatable-read",
      readOnly: true,
    });
    for (const { waiting } of summaries) count += waiting;
  }
  if ((await jobSettingsOf(store)).paused.includes(ALL_FUNCTIONS))
    return `${counted(count, "job")} restored, and paused like any new job until \`khonsu jobs resume\``;
  return count === 0 ? undefined : `${counted(count, "job")} restored, which the app will run`;
}

/** @throws KhonsuError `KHONSU_INVALID_OPTION` if a job was left as it is; as `requireAllShards` */
function report({ changed, refused, silent }: JobChanges, verb: string, participle: string): void {
  say(`${counted(changed, "job")} ${participle}`);
  if (refused.length > 0) {
    const reasons = refused.slice(0, REFUSALS_SHOWN).map(({ id, why }) => `${id} (${why})`);
    const others = refused.length > REFUSALS_SHOWN ? ", …" : "";
    const message = `Cannot ${verb} ${counted(refused.length, "job")}: ${reasons.join(", ")}${others}`;
    if (silent.length === 0) throw new KhonsuError("KHONSU_INVALID_OPTION", message);
    say(message);
  }
  requireAllShards({ silent }, participle);
}

function subjectOf(name: string | undefined): string {
  return name === undefined ? "All jobs" : `The jobs of ${name}`;
}

function say(text: string): void {
  process.stderr.write(`${printable(text)}\n`);
}
