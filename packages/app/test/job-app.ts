/** An app with jobs, whose bodies the tests supply. */
import { z } from "zod";
import { type ActionOptions, app, type MutationContext } from "../src/index.ts";
import { type Job, jobTable } from "../src/jobs/job-table.ts";
import { Account, add } from "./bank.ts";
import { start, type TestStore } from "./stores.ts";

const tables = { accounts: Account };
export type Context = MutationContext<typeof tables, "public">;
const owner = z.string();

export interface JobBodies {
  /** Runs after `credit` has added 1 to the account, or `other` has added 100. */
  readonly credit?: (context: Context, owner: string) => unknown;
  readonly other?: (context: Context, owner: string) => unknown;
  readonly charge?: Omit<ActionOptions<typeof tables, typeof owner, unknown>, "args">;
  readonly notify?: () => unknown;
  /** Of `credit` and `other`. Default: 3. */
  readonly attempts?: number;
  readonly everyMs?: number;
  readonly tick?: (context: Context) => unknown;
  readonly route?: string;
}

export function jobApp(bodies: JobBodies = {}) {
  const { action, define, mutation } = app({ tables });
  const { everyMs, route = "accounts" } = bodies;
  const adding = (amount: number, after: JobBodies["credit"]) =>
    mutation({
      access: "internal",
      args: owner,
      attempts: bodies.attempts ?? 3,
      async run(context, name) {
        await add(context, name, amount);
        await after?.(context, name);
      },
    });
  const performed: ((context: Context) => unknown)[] = [];
  const definition = define({
    credit: adding(1, bodies.credit),
    other: adding(100, bodies.other),
    charge: action({ args: owner, run() {}, ...bodies.charge }),
    notify: action({ run: () => bodies.notify?.() }),
    tick: mutation({
      access: "internal",
      route,
      ...(everyMs !== undefined && { everyMs }),
      run: (context) => add(context, "ticks", 1).then(() => bodies.tick?.(context)),
    }),
    perform: mutation({
      access: "public",
      route,
      args: z.object({ body: z.int(), shop: z.string().optional() }),
      run: (context, { body }) => performed[body]!(context),
    }),
  });
  return { definition, performed, ...definition.functions };
}

/** `settle` alone would skip to the next timer if the promise needs none, and so run a job early. */
export function finished<T>({ runtime }: TestStore, promise: Promise<T>, limitMs?: number): Promise<T> {
  return runtime.settle(Promise.all([promise, runtime.sleep(0)]), limitMs).then(([result]) => result);
}

export async function startJobs(on: TestStore, bodies: JobBodies = {}, limits = {}) {
  const made = jobApp(bodies);
  on.runtime.schedule(0, () => {});
  const { events, running } = await start(made.definition, on, limits);
  const call = (body: (context: Context) => unknown, shop?: string) =>
    running.anonymous.perform({ body: made.performed.push(body) - 1, shop });
  return {
    ...made,
    events,
    running,
    call,
    perform: (...args: Parameters<typeof call>) => finished(on, call(...args)),
    failedJobs: () => events.flatMap((event) => (event.kind === "jobFailed" ? event.name : [])),
  };
}

export async function balances(on: TestStore): Promise<Record<string, number>> {
  const { rows } = await finished(
    on,
    on.store.transact((tx) => tx.table("accounts", Account).page()),
  );
  return Object.fromEntries(rows.map((row) => [row.owner, row.balance]));
}

export async function storedJobs(on: TestStore, route = "accounts"): Promise<Job[]> {
  const { rows } = await finished(
    on,
    on.store.transact((tx) => jobTable(tx, route).page()),
  );
  return rows.filter((row) => row.function !== "");
}
