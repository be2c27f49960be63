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
  pauseJobs,
  resumeJobs,
  retryJobs,
  routeOfJobTable,
  summarizeJobs,
} from "@khonsu/app/internal";
import { KhonsuError } from "@khonsu/core";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { printable } from "@khonsu/files/printable";
import { batchOfRows, type PlainRow, parseSchema } from "@khonsu/files/values";
import { counted } from "../counted.ts";
import type { StoreClient } from "./store-client.ts";

const JOBS = parseSchema(
  "function: utf8, id: utf8, state: utf8, due_at: utf8, attempts: int64, key: utf8, route: utf8, args: utf8, error: utf8",
);
const REFUSALS_SHOWN = 10;

export async function listJobs(
  store: StoreClient,
  filter: JobFilter,
  limit: number,
): Promise<{ readonly batch: RecordBatch; readonly notes: readonly string[] }> {
  const rows: PlainRow[] = [];
  for await (const jobs of findJobs(store, filter)) {
    for (const { args, attempt, dueAt, error, function: name, id, key, route, scheduledAt, state } of jobs) {
      rows.push({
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
      });
    }
    if (rows.length > limit) break;
  }
  const { paused, stuck } = await jobSettingsOf(store);
  const notes = [
    ...(rows.length > limit ? [`There are more than ${counted(limit, "job")}; --limit lists more`] : []),
    ...paused.map((name) => `${subjectOf(name === ALL_FUNCTIONS ? undefined : name)} are paused`),
    ...stuck.map(
      ([name, version]) =>
        `${subjectOf(name)} kept getting stuck, and are paused in version ${version} of the app`,
    ),
  ];
  return { batch: batchOfRows(rows.slice(0, limit), JOBS), notes: notes.map(printable) };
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
  await pauseJobs(store, name);
  say(`${subjectOf(name)} are paused`);
  // The command does not know the app, so it can only hint at a misspelt name.
  if (name !== undefined && (await findJobs(store, { name }).next()).done)
    say(`${name} has no jobs at present`);
}

export async function resume(store: StoreClient, name: string | undefined): Promise<void> {
  if (!(await resumeJobs(store, name)))
    throw new KhonsuError(
      "KHONSU_INVALID_OPTION",
      `Cannot resume only ${name}: all jobs are paused. Give no function to resume them`,
    );
  say(`${subjectOf(name)} are resumed`);
}

/** What the operator should know after a restore of these keys. Undefined if they have no waiting job. */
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
  if (count === 0) return undefined;
  return (await jobSettingsOf(store)).paused.includes(ALL_FUNCTIONS)
    ? `${counted(count, "job")} restored, and paused until \`khonsu jobs resume\``
    : `${counted(count, "job")} restored, which the app will run. To prevent that, restore with --pause-jobs, or use \`khonsu jobs pause\``;
}

/** @throws KhonsuError `KHONSU_INVALID_OPTION` if a job was left as it is */
function report({ changed, refused }: JobChanges, verb: string, participle: string): void {
  say(`${counted(changed, "job")} ${participle}`);
  if (refused.length === 0) return;
  const reasons = refused.slice(0, REFUSALS_SHOWN).map(({ id, why }) => `${id} (${why})`);
  const others = refused.length > REFUSALS_SHOWN ? ", …" : "";
  throw new KhonsuError(
    "KHONSU_INVALID_OPTION",
    `Cannot ${verb} ${counted(refused.length, "job")}: ${reasons.join(", ")}${others}`,
  );
}

function subjectOf(name: string | undefined): string {
  return name === undefined ? "All jobs" : `The jobs of ${name}`;
}

function say(text: string): void {
  process.stderr.write(`${printable(text)}\n`);
}
