/** The tables of the engine that a statement holds while it runs. */
import type { InlineRows, Patch } from "../engine/protocol.ts";

/** A table that does not change until it is released. */
export interface Lease {
  /** The table expression for FROM. */
  readonly source: string;
  /** An expression for the position of a row. */
  readonly position: string;
  readonly columns: ReadonlySet<number>;
  /** Rows to send with the statement, and the SQL that creates their table. */
  readonly inline?: (InlineRows & { readonly setup: string }) | undefined;
  /** Changes of the table that the statement has to make first. Only `columns` get their new values. */
  readonly patches?: readonly Patch[] | undefined;
  release(): void;
}

/**
 * The copies of several partitions as one table. Undefined if one of the leases is. The others are then
 * released, as they are after a failure.
 *
 * @param counts the number of rows of each, if the statement needs the positions of rows
 */
export async function unionOf(
  pending: readonly Promise<Lease | undefined>[],
  wanted: readonly number[],
  counts?: readonly number[],
): Promise<Lease | undefined> {
  const results = await Promise.allSettled(pending);
  const leases = results.flatMap((result) => (result.status === "fulfilled" ? (result.value ?? []) : []));
  const release = () => {
    for (const lease of leases) lease.release();
  };
  if (leases.length < results.length) {
    release();
    const failure = results.find((result) => result.status === "rejected");
    if (failure === undefined) return undefined;
    throw failure.reason;
  }
  if (leases.length === 1) return leases[0];
  // The stand-in for a column that is not loaded needs `rowid` too.
  let start = 0;
  const parts = leases.map(({ source, position }, i) => {
    const own = counts === undefined ? "rowid" : `${position} + ${start}`;
    start += counts?.[i] ?? 0;
    return `SELECT ${[...wanted.map((column) => `c${column}`), `${own} AS rowid`].join(", ")} FROM ${source}`;
  });
  return {
    source: `(${parts.join(" UNION ALL ")})`,
    position: "rowid",
    columns: new Set(wanted),
    patches: leases.flatMap((lease) => lease.patches ?? []),
    release,
  };
}
