// The bank workload: transfers move amounts between accounts. A reader of all accounts must always see the
// initial total (hard cases 25, 26).

import type { ClusterSession } from "@khonsu/cluster";
import { isKhonsuError } from "@khonsu/core";
import { PLAIN_VALUES } from "../core/execute.ts";
import { ensure } from "../failure.ts";
import { ACCOUNTS } from "./plan.ts";

const OPENING = 100;
const keys = Array.from({ length: ACCOUNTS }, (_, account) => `account/${account}`);

export function openAccounts(session: ClusterSession, values = PLAIN_VALUES): Promise<void> {
  return session.transact((tx) => {
    for (const key of keys) tx.write(key, values.rows(OPENING, false));
  });
}

/**
 * Moves 1 between two accounts. Returns whether the transfer is known to have taken place.
 *
 * @param pause is called between the reads and the writes
 */
export async function transfer(
  session: ClusterSession,
  from: number,
  to: number,
  values = PLAIN_VALUES,
  pause: () => Promise<void> | undefined = () => undefined,
): Promise<boolean> {
  return attempt(() =>
    session.transact(
      async (tx) => {
        const source = Number(values.observed(await tx.read(keys[from]!), false));
        const target = Number(values.observed(await tx.read(keys[to]!), false));
        await pause();
        tx.write(keys[from]!, values.rows(source - 1, false));
        tx.write(keys[to]!, values.rows(target + 1, false));
      },
      { maxRetries: 2 },
    ),
  );
}

/**
 * Reads all accounts. Returns whether that succeeded. @throws SimulationFailure of safety if the total is
 * wrong
 */
export async function audit(
  session: ClusterSession,
  maxRetries = 2,
  values = PLAIN_VALUES,
): Promise<boolean> {
  return attempt(async () => {
    const balances = await session.transact(
      async (tx) => {
        const found: number[] = [];
        for (const key of keys) found.push(Number(values.observed(await tx.read(key), false)));
        return found;
      },
      { readOnly: true, maxRetries },
    );
    const total = balances.reduce((sum, balance) => sum + balance, 0);
    ensure(
      total === OPENING * ACCOUNTS,
      "total",
      () => `the accounts hold ${balances.join(" + ")} = ${total}`,
    );
  });
}

async function attempt(body: () => Promise<unknown>): Promise<boolean> {
  try {
    await body();
    return true;
  } catch (error) {
    if (!isKhonsuError(error)) throw error;
    return false;
  }
}
