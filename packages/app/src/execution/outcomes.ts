/**
 * AP-7, AP-8: the stored outcomes of the mutations of one route. They are the rows of an ordinary table, so
 * they are certified, replicated, migrated and backed up with the writes of their calls. This file has the
 * format of that table (docs/internals/spec/functions.md), and `outcome-log.ts` searches and extends it.
 *
 * Each key begins with a window, which is the time in an id without its last two digits, so the oldest rows
 * come first. One more row holds the threshold, which is the greatest window that a row was removed from. It
 * does not come from a clock, so a wrong clock cannot let a call run twice.
 */
import { rowType, type TransactionContext } from "@khonsu/core";
import { Utf8 } from "@khonsu/core/apache-arrow";
import { idPrefixAt } from "../call-id.ts";
import { refusal } from "../reply.ts";
import { tableOfRoute } from "../route.ts";
import type { Caller } from "./admission.ts";

const OutcomeRow = rowType({ key: new Utf8(), value: new Utf8() }, { key: "key" });
/** Sorts after all windows. */
const THRESHOLD = "threshold";
const WINDOW_DIGITS = 11;
/** A row may hold a reply of the greatest size, so the removal reads few at a time. */
const REMOVAL_PAGE = 32;
const REMOVAL_BYTES = 2 ** 21;
/** A longer reply has its own row, so that a confirmation can drop it. */
export const INLINE_LENGTH_MAX = 512;
const DROPPED = refusal("KHONSU_IN_DOUBT", "The call has ended, and its caller has confirmed the reply");

/** Where the outcome of a call is stored. */
export interface OutcomeKey {
  readonly route: string;
  readonly key: string;
}

/** The number is that of the format. */
export const outcomeTableName = (route: string) => tableOfRoute(route, "khonsu.calls.v2");

export function outcomeTable(tx: TransactionContext, route: string) {
  return tx.table(outcomeTableName(route), OutcomeRow);
}

export function windowOf(key: string): string {
  return key.slice(0, WINDOW_DIGITS);
}

/** The calls of one message have the same object. A forwarded call has its own, so a map would not help. */
let lastCaller: Caller | undefined;
let lastOwner = "";

/** The key has the caller and the function, so that an id never yields the outcome of another one's call. */
export function outcomeKeyOf(id: string, name: string, caller: Caller): string {
  if (caller !== lastCaller) {
    lastOwner = ownerOf(caller);
    lastCaller = caller;
  }
  return `${id} ${name} ${lastOwner}`;
}

function ownerOf(caller: Caller): string {
  const names =
    caller.kind === "user"
      ? [caller.user.issuer, caller.user.id]
      : caller.kind === "client"
        ? [caller.name]
        : [];
  // A name need not be well-formed UTF-16, but the text of a table must.
  return JSON.stringify(names).replace(
    /[^ -~]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

/** The reply tells the time, so that a client with a wrong clock can correct its ids. */
export function expiredReply(wallClockMs: number, threshold = ""): string {
  const message =
    windowAt(wallClockMs) <= threshold
      ? "The ids of the present time have expired, because a node's clock is or was wrong"
      : "The call's id is too old or in the future, so the outcome of an earlier attempt is unknown";
  return refusal("KHONSU_OUTCOME_EXPIRED", message, { now: wallClockMs });
}

/** Windows at or below the result are refused. A route's first call creates its table. */
export async function readThreshold(tx: TransactionContext, route: string): Promise<string> {
  const row = await outcomeTable(tx, route).get(THRESHOLD);
  if (row !== undefined) return row.value;
  await createTable(tx, route);
  return "";
}

async function createTable(tx: TransactionContext, route: string): Promise<void> {
  await tx.defineTable(outcomeTableName(route), OutcomeRow);
  outcomeTable(tx, route).upsert({ key: THRESHOLD, value: "" });
}

/** Creates the table of a route before its first call. */
export async function prepareOutcomes(tx: TransactionContext, route: string): Promise<void> {
  await readThreshold(tx, route);
}

/** The reply in the call's own row; undefined if it has none yet. */
export async function readOwnRow(tx: TransactionContext, { route, key }: OutcomeKey) {
  const row = await outcomeTable(tx, route).get(key);
  return row && (row.value || DROPPED);
}

export function writeOwnRow(tx: TransactionContext, { route, key }: OutcomeKey, reply: string): void {
  outcomeTable(tx, route).upsert({ key, value: reply });
}

/** AP-16: the row stays, so the call never runs again. */
export function dropReply(tx: TransactionContext, outcome: OutcomeKey): void {
  writeOwnRow(tx, outcome, "");
}

/** The window of an id that is made at this time. */
export function windowAt(wallClockMs: number): string {
  return windowOf(idPrefixAt(wallClockMs));
}

/** Removes the oldest rows of the windows before `end`, and returns whether there may be more. */
export async function removeOutcomes(
  tx: TransactionContext,
  route: string,
  end: string,
  rowsMax: number,
): Promise<boolean> {
  const table = outcomeTable(tx, route);
  const keys: string[] = [];
  let bytes = 0;
  let hasMore = true;
  while (hasMore && keys.length < rowsMax && bytes < REMOVAL_BYTES) {
    const from = [keys.length === 0 ? "" : `${keys.at(-1)} `];
    const { rows } = await table.page({ from, to: [end], limit: REMOVAL_PAGE });
    hasMore = rows.length === REMOVAL_PAGE;
    for (const { key, value } of rows) {
      keys.push(key);
      bytes += value.length;
    }
  }
  if (keys.length === 0) return false;
  const [threshold, last] = [await readThreshold(tx, route), windowOf(keys.at(-1)!)];
  // A late confirmation may have put a row below the threshold.
  if (last > threshold) table.upsert({ key: THRESHOLD, value: last });
  for (const key of keys) void table.delete(key);
  return hasMore;
}
