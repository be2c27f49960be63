/**
 * AP-7, AP-8: the stored outcomes of the mutations of one route. They are the rows of an ordinary table, so
 * they are certified, replicated, migrated and backed up with the writes of their calls.
 *
 * A key begins with the call's id, so the oldest rows come first. One more row holds the threshold, which is
 * the greatest key that was ever removed. It does not come from a clock, so a wrong clock cannot make the
 * table refuse new ids.
 */
import { type MaybePromise, rowType, type TransactionContext } from "@khonsu/core";
import { Utf8 } from "apache-arrow";
import type { Caller } from "../admission.ts";
import { idPrefixAt } from "../call-id.ts";
import { refusal } from "../reply.ts";
import type { Call } from "./call.ts";

const OutcomeRow = rowType({ key: new Utf8(), value: new Utf8() }, { key: "key" });
/** Sorts after all ids. */
const THRESHOLD = "threshold";

/** With the delimiter "/", the table is in the shard of the route. The number is that of the format. */
function tableOf(route: string): string {
  return `${route}/khonsu.calls.v1`;
}

/** The key has the caller and the function, so that an id never yields the outcome of another one's call. */
export function outcomeKeyOf(id: string, name: string, caller: Caller): string {
  const owner =
    caller.kind === "user"
      ? [caller.user.issuer, caller.user.id]
      : caller.kind === "client"
        ? [caller.name]
        : [];
  // Tables order text by UTF-8 and JavaScript by UTF-16, which agree on ASCII.
  const ascii = JSON.stringify(owner).replace(
    /[^ -~]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
  return `${id} ${name} ${ascii}`;
}

export function defineOutcomes(tx: TransactionContext, route: string): MaybePromise<void> {
  return tx.defineTable(tableOf(route), OutcomeRow);
}

/** The reply tells the time, so that a client with a wrong clock can correct its ids. */
export function expiredReply(wallClockMs: number): string {
  const message =
    "The call's id is too old or in the future, so the outcome of an earlier attempt is unknown";
  return refusal("KHONSU_OUTCOME_EXPIRED", message, { now: wallClockMs });
}

/**
 * For each call of one route, the reply that it gets without running; undefined if it has to run. The rows
 * are read concurrently, since each may take a request.
 */
export async function storedReplies(
  tx: TransactionContext,
  calls: readonly Call[],
  wallClock: () => number,
): Promise<(string | undefined)[]> {
  if (calls.every(({ outcomeKey }) => outcomeKey === undefined)) return [];
  const table = tx.table(tableOf(calls[0]!.definition.route), OutcomeRow);
  const keys = [THRESHOLD, ...calls.map(({ outcomeKey }) => outcomeKey)];
  const [threshold, ...rows] = await Promise.all(
    keys.map((key) => (key === undefined ? key : table.get(key))),
  );
  return calls.map(({ outcomeKey }, i) => {
    const isExpired = outcomeKey !== undefined && threshold !== undefined && outcomeKey <= threshold.value;
    return rows[i]?.value ?? (isExpired ? expiredReply(wallClock()) : undefined);
  });
}

/** The transaction has read the row as absent, so it conflicts with any other that stores this outcome. */
export function storeReply(tx: TransactionContext, { definition, outcomeKey }: Call, reply: string): void {
  if (outcomeKey === undefined) return;
  tx.table(tableOf(definition.route), OutcomeRow).upsert({ key: outcomeKey, value: reply });
}

/** Removes up to `limit` outcomes whose ids are older than `beforeMs`, and returns their number. */
export async function removeOutcomes(
  tx: TransactionContext,
  route: string,
  beforeMs: number,
  limit: number,
): Promise<number> {
  const table = tx.table(tableOf(route), OutcomeRow);
  const { rows } = await table.page({ to: [idPrefixAt(beforeMs)], limit });
  for (const { key } of rows) void table.delete(key);
  // No key at or below the threshold is ever stored, so the threshold only rises.
  if (rows.length > 0) table.upsert({ key: THRESHOLD, value: rows.at(-1)!.key });
  return rows.length;
}
