/** A billing app in the versions that its life goes through. Its rows record what its jobs have done. */
import { app, type Migration } from "@khonsu/app";
import { rowType, serial } from "@khonsu/core";
import { Int32, Utf8 } from "apache-arrow";
import { z } from "zod";

export const ROUTES = [undefined, "plans", "shop-{shop}/billing", "subscriptions({shop})"] as const;

export interface Version {
  readonly number: number;
  readonly isAuditFirst: boolean;
  readonly route: (typeof ROUTES)[number];
  /** The numbers of partitions that the table has had, with 0 for none. The last is the present one. */
  readonly conversions: readonly number[];
  /** How often the renewal was renamed. It keeps its former names. */
  readonly renamings: number;
}

export interface Subscription {
  readonly shop: number;
  readonly id: number;
}

export function makeApp(
  version: Version,
  pay: (key: string, subscription: Subscription) => Promise<unknown>,
) {
  const layoutOf = (partitions = 0) =>
    partitions === 0 ? {} : { partitionBy: ["shop" as const], partitions };
  const counts = { renewals: new Int32(), payments: new Int32(), misses: new Int32() };
  const ordered = {
    subscriptions: rowType(
      { shop: new Int32(), id: new Int32(), plan: new Utf8(), state: new Utf8(), ...counts },
      {
        key: ["shop", "id"],
        references: { ofPlan: { on: ["plan"], table: "plans" } },
        checks: { notRefunded: ["payments", ">=", 0] },
        ...layoutOf(version.conversions.at(-1)),
      },
    ),
    plans: rowType({ name: new Utf8() }, { key: "name" }),
    audits: rowType({ number: serial(), id: new Int32() }, { key: "number" }),
  };
  const { audits, plans, subscriptions } = ordered;
  const tables: typeof ordered = version.isAuditFirst
    ? { audits, plans, subscriptions }
    : { plans, subscriptions, audits };
  const migrations: Migration<typeof tables>[] = [
    { name: "plans", run: ({ tables }) => tables.plans.insert({ name: "basic" }) },
    ...version.conversions.map(
      (count, i): Migration<typeof tables> => ({
        name: `conversion ${i}`,
        run: ({ tx }) =>
          tx.alterTable("subscriptions", count === 0 ? { partitionBy: null } : layoutOf(count)),
      }),
    ),
  ];
  const { action, define, mutation, query } = app({ tables, migrations });
  const args = z.object({ shop: z.int(), id: z.int(), afterMs: z.int().optional() });
  const routed = { access: "internal", args, ...(version.route && { route: version.route }) } as const;
  const charge = action({
    args,
    attempts: 100,
    timeoutMs: 1000,
    run: ({ job }, { id, shop }) => pay(job.id, { shop, id }),
    async finish({ tables: { subscriptions } }, { id, shop }) {
      await subscriptions.update([shop, id], {
        payments: (await subscriptions.get([shop, id]))!.payments + 1,
      });
    },
  });
  const renew = mutation({
    access: "internal",
    args,
    attempts: 100,
    async run({ jobs, tables: { audits, subscriptions } }, { id, shop }) {
      const { renewals, state } = (await subscriptions.get([shop, id]))!;
      await subscriptions.update([shop, id], {
        renewals: renewals + 1,
        state: state === "active" ? "billed" : state,
      });
      await audits.insert({ id });
      await jobs.add(charge, { shop, id }, id % 2 === 0 ? { key: id } : {});
    },
  });
  const jam = mutation({
    access: "internal",
    run() {
      for (;;);
    },
  });
  const names = Array.from({ length: version.renamings + 1 }, (_, i) => [`renew${i}`, renew] as const);
  return define({
    ...(Object.fromEntries(names) as object),
    charge,
    jam,
    subscribe: mutation({
      ...routed,
      async run({ jobs, tables: { subscriptions } }, { afterMs, id, shop }) {
        const row = await subscriptions.get([shop, id]);
        if (row === undefined)
          await subscriptions.insert({
            shop,
            id,
            plan: "basic",
            state: "active",
            renewals: 0,
            payments: 0,
            misses: 0,
          });
        // A second call postpones the renewal. It is not awaited, which must make no difference.
        if ((row?.state ?? "active") === "active") void jobs.add(renew, { shop, id }, { afterMs, key: id });
      },
    }),
    cancel: mutation({
      ...routed,
      async run({ jobs, tables: { subscriptions } }, { id, shop }) {
        if ((await subscriptions.get([shop, id]))?.state !== "active") return;
        await subscriptions.update([shop, id], {
          state: "cancelled",
          misses: (await jobs.cancel(renew, id)) ? 0 : 1,
        });
      },
    }),
    jamAll: mutation({
      access: "internal",
      run: ({ jobs }) => Promise.all(Array.from({ length: 20 }, () => jobs.add(jam))),
    }),
    all: query({ access: "internal", run: async ({ tables }) => [...(await tables.subscriptions.rows())] }),
    version: query({ access: "internal", run: () => version.number }),
  });
}
